// SPDX-FileCopyrightText: evernat.aws contributors
// SPDX-License-Identifier: GPL-3.0-or-later
// Rank search results as Sphinx does. Among equal ones, put the manual first, then the reference, and then the pages for developers.
var Scorer = {
  score: ([page, _title, anchor, _description, score]) => {
    if (/^(docs\/reference|collection)\//.test(page)) return score - 2;
    if (/^docs\/development\//.test(page) || !/^(docs\/|terraform\/|README)/.test(page)) return score - 4;
    return anchor ? score + 0.5 : score; // a heading with the whole phrase beats a page that has one of its words
  },
  objNameMatch: 11,
  objPartialMatch: 6,
  objPrio: { 0: 15, 1: 5, 2: -5 },
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
};
