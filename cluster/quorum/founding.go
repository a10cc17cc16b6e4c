package quorum

import "fmt"

// FoundingAdvice returns the remedy for servers that wait to found an ensemble. missing names the absent voters, and expected is how many
// servers must be present. The advice never names less than a majority, because the others could then found a second ensemble.
func FoundingAdvice(missing string, voters, expected int) string {
	advice := fmt.Sprintf("start %s; if the ensemble has had data, also check that the data directories are mounted", missing)
	if majority := voters/2 + 1; majority < expected {
		advice += fmt.Sprintf("; only if no running server has lost its data, bootstrapExpect=%d lets a majority start", majority)
	}
	return advice
}
