package ensemble

// consoleAddresses returns the URL of each server's console. It reads the configuration files, because the user may have edited them.
func (l ensembleLayout) consoleAddresses() (urls []string) {
	for _, s := range l.Servers {
		c, _, err := l.loadConfig(s.ID)
		if err == nil && c.Console.Enabled && c.Admin.Enabled && s.AdminPort != 0 {
			urls = append(urls, c.AdminTLS.Scheme()+"://"+loopback(s.AdminPort)+"/")
		}
	}
	return urls
}
