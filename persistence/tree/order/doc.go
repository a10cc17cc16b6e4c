// Package order maintains a sorted list of millions of names, each with a numeric id, under insertions and deletions.
//
// Names can be added in any order, and are copied. The list supports reading a page of names and counting the names before a given one.
// Each name appears only once. Apart from the search, the cost of an insertion does not grow with the number of names.
package order
