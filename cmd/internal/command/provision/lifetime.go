package provision

import (
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
)

func addDays(set *pflag.FlagSet, days *int) {
	set.IntVar(days, "days", defaultDays, "`number` of days for which the certificates are valid")
}

func addRenewDays(set *pflag.FlagSet, days *int) {
	set.IntVar(days, "days", 0, "`number` of days of validity; by default, each certificate keeps its lifetime")
}

func checkDays(set *pflag.FlagSet) error {
	days, err := set.GetInt("days")
	if set.Changed("days") && (days < 1 || days > caDays) {
		return fmt.Errorf("invalid --days %d; allowed: 1 to %d", days, caDays)
	}
	return err
}

// lifetime returns the number of days for which a holder's certificate was requested. One that ends with its CA may have been cut short,
// so it gives only a lower bound, and the certificate before it counts too.
func (l *ledger) lifetime(h holder) int {
	days := 1
	for _, cert := range slices.Backward(l.of(h)) {
		days = max(days, int((cert.NotAfter.Sub(cert.NotBefore)-clockSkew).Round(day)/day))
		if !slices.ContainsFunc(l.cas, func(ca *x509.Certificate) bool { return ca.NotAfter.Equal(cert.NotAfter) }) {
			return days
		}
	}
	return max(days, defaultDays)
}
