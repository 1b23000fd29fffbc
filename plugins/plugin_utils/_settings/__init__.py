# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the user's variables: render them, convert them to their types, and check them. PRIVATE to the collection.

An action calls `reader.read`, or one of the two modules that build on it, and gets the settings with a list of
problems. A deployment fails on any problem. `commands` says which problems stop each of the other commands.

Each layer imports only those below it:

provisioned, existing  the settings of a cluster that the role provision builds, and of one on existing resources
commands, reader       the variables that each command uses; the one function that reads them
places                 where a variable is set, according to Ansible's inventory
names, rules           checks of the variables' names and places; checks of their values
values                 rendering and conversion
specs, problem         the roles' argument specs and defaults; the type of a problem

Only `places` and rules/regions.py do I/O, apart from the lookups in the user's templates and the reading of the specs.
"""
