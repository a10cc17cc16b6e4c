package gssapi

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// ticket is a service ticket or a ticket-granting ticket (TGT).
type ticket struct {
	client principal
	value  messages.Ticket
	key    types.EncryptionKey
	end    time.Time
}

// minTicketLifetime is the remaining lifetime that a ticket needs so that it does not expire in transit.
const minTicketLifetime = time.Minute

// `tickets` obtains Kerberos tickets and caches them until they expire. It is safe for concurrent use; only one goroutine at a
// time contacts the KDC.
type tickets struct {
	conf  *config.Config
	file  string    // path of conf, used in error messages
	self  principal // empty means the principal of the credential cache
	keys  *keyFile  // nil if the credential cache is used
	cache string

	mu            sync.Mutex
	cachedTickets map[[2]string]*ticket // keyed by client and service
}

func newTickets(options ClientOptions) (*tickets, error) {
	// The library shuffles the KDCs of a realm in place.
	conf := *options.Conf.values
	conf.Realms = slices.Clone(conf.Realms)
	for i, realm := range conf.Realms {
		conf.Realms[i].KDC = slices.Clone(realm.KDC)
	}
	t := &tickets{conf: &conf, file: options.Conf.file, cache: options.Cache, cachedTickets: map[[2]string]*ticket{}}
	var err error
	if options.Principal != "" {
		if t.self, err = parsePrincipal(options.Principal, conf.LibDefaults.DefaultRealm); err != nil {
			return nil, err
		}
	}
	if options.Keytab == "" {
		return t, nil
	}
	if options.Principal == "" {
		return nil, fmt.Errorf("keytab %s: a principal is required to select its keys", options.Keytab)
	}
	if t.keys, err = openKeyFile(options.Keytab); err != nil {
		return nil, err
	}
	if _, err := keysOf(t.keys.load(), t.self, anyEncryption, 0); err != nil {
		return nil, fmt.Errorf("keytab %s has no key for %s (%w): add one with kadmin's ktadd", t.keys.path, t.self, err)
	}
	return t, nil
}

// get returns a ticket for a service in the given realm. If realm is empty, it uses the realm that krb5.conf assigns to the service's
// host, or the client's realm if there is no such assignment.
func (t *tickets) get(service, realm string) (found *ticket, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	err = guard(func() (err error) {
		found, err = t.find(types.NewPrincipalName(nametype.KRB_NT_SRV_HST, service), realm)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot obtain a Kerberos ticket for %s: %w", service, err)
	}
	return found, nil
}

func (t *tickets) find(service types.PrincipalName, realm string) (*ticket, error) {
	owner := t.self
	if t.keys == nil {
		// kinit may have run again in the meantime, possibly for a different principal.
		var err error
		if owner, err = t.readCache(); err != nil {
			return nil, err
		}
	}
	if realm == "" {
		realm = t.conf.ResolveRealm(service.NameString[len(service.NameString)-1])
	}
	if realm == "" {
		realm = owner.realm
	}
	if found := t.cached(owner, principal{service, realm}); found != nil {
		return found, nil
	}
	var kdc *client.Client
	conf := withKDCAddresses(t.conf, kdcHosts, owner.realm, realm)
	if name := owner.name.PrincipalNameString(); t.keys != nil {
		kdc = client.NewWithKeytab(name, owner.realm, t.keys.load(), conf, client.DisablePAFXFAST(true))
	} else {
		kdc = client.NewWithPassword(name, owner.realm, "", conf)
	}
	defer kdc.Destroy()
	grant, err := t.login(kdc, owner)
	if err == nil && realm != owner.realm {
		grant, err = t.request(kdc, grant, tgsPrincipal(realm, owner.realm))
	}
	if err != nil {
		return nil, err
	}
	return t.request(kdc, grant, principal{service, realm})
}

// tgsPrincipal returns the principal of the ticket-granting service of `realm`, for users whose own realm is `home`.
func tgsPrincipal(realm, home string) principal {
	return principal{types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: []string{"krbtgt", realm}}, home}
}

// cached returns a cached ticket that is still valid, or nil.
func (t *tickets) cached(owner, service principal) *ticket {
	if found := t.cachedTickets[[2]string{owner.String(), service.String()}]; found != nil && time.Until(found.end) > minTicketLifetime {
		return found
	}
	return nil
}

func (t *tickets) keep(service principal, k *ticket) *ticket {
	t.cachedTickets[[2]string{k.client.String(), service.String()}] = k
	return k
}

// login returns the TGT for the client's own realm.
func (t *tickets) login(kdc *client.Client, owner principal) (*ticket, error) {
	service := tgsPrincipal(owner.realm, owner.realm)
	if found := t.cached(owner, service); found != nil {
		return found, nil
	}
	if t.keys == nil {
		return nil, fmt.Errorf("the ticket-granting ticket of %s has expired: run kinit", owner)
	}
	request, err := messages.NewASReqForTGT(owner.realm, t.conf, owner.name)
	if err != nil {
		return nil, err
	}
	// The KDC encrypts its reply with the first listed type for which it has a key, but the keytab may hold only some of those keys.
	request.ReqBody.EType = slices.Clone(request.ReqBody.EType)
	preferEnctypes(request.ReqBody.EType, func(id int32) bool {
		_, err := keysOf(t.keys.load(), owner, id, 0)
		return err == nil
	})
	reply, err := kdc.ASExchange(owner.realm, request, 0)
	if err != nil {
		return nil, fmt.Errorf("%s cannot log in with keytab %s: %w", owner, t.keys.path, t.explain(err, owner.realm))
	}
	return t.keep(service, &ticket{owner, reply.Ticket, reply.DecryptedEncPart.Key, reply.DecryptedEncPart.EndTime}), nil
}

// `request` obtains a service ticket from the KDC. `grant` is the TGT to use.
func (t *tickets) request(kdc *client.Client, grant *ticket, service principal) (*ticket, error) {
	if found := t.cached(grant.client, service); found != nil {
		return found, nil
	}
	_, reply, err := kdc.TGSREQGenerateAndExchange(service.name, service.realm, grant.value, grant.key, false)
	if err != nil {
		return nil, t.explain(err, service.realm)
	}
	part := reply.DecryptedEncPart
	return t.keep(service, &ticket{grant.client, reply.Ticket, part.Key, part.EndTime}), nil
}

// unknownService appears in the library's error if the KDC does not know the server's principal.
const unknownService = "KDC_ERR_S_PRINCIPAL_UNKNOWN"

// explain adds a remedy to a KDC error.
func (t *tickets) explain(err error, realm string) error {
	remedies := []struct{ sign, remedy string }{
		{"no KDCs defined", fmt.Sprintf("add a kdc for %s under [realms] in %s, or set dns_lookup_kdc=true there", realm, t.file)},
		{"_kerberos._", fmt.Sprintf("DNS has no KDC for %s: add a kdc for it under [realms] in %s", realm, t.file)},
		{"KDC_ERR_ETYPE_NOSUPP", "the KDC has no key of a type that " + t.file + " permits: give both principals AES keys"},
		{"failed to communicate with KDC", fmt.Sprintf("no KDC for %s is reachable; check the KDCs in %s", realm, t.file)},
		{unknownService, "the KDC has no principal for this server name: connect with the host name in the server's principal"},
		{"KDC_ERR_C_PRINCIPAL_UNKNOWN", "the KDC does not know this principal"},
		{"KDC_ERR_PREAUTH_FAILED", "the key in the keytab is out of date: export a new one with kadmin's ktadd"},
		{"KRB_AP_ERR_SKEW", "synchronize the clocks of this host and the KDC with NTP"},
	}
	for _, known := range remedies {
		if strings.Contains(err.Error(), known.sign) {
			return fmt.Errorf("%s (%w)", known.remedy, err)
		}
	}
	return err
}
