// Package finding holds the catalog of status findings, from which the manual's reference is generated. A check supplies only what
// depends on its measurements: the severity and the sentence with the details.
package finding
