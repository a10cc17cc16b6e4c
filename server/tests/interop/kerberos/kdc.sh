# A Kerberos realm of its own: a KDC on a free port of the loopback interface, with its files in one folder. Source it after
# ../lib.sh; it defines functions only.

realm=TROUPE.TEST

# make_realm FOLDER PORT writes the configuration and the database of the realm, and exports what its tools and clients need.
make_realm() {
	mkdir -p "$1"
	export KRB5_CONFIG=$1/krb5.conf KRB5_KDC_PROFILE=$1/kdc.conf
	cat >"$KRB5_CONFIG" <<-CONF
		[libdefaults]
		    default_realm = $realm
		    dns_lookup_kdc = false
		    dns_lookup_realm = false
		    dns_canonicalize_hostname = false
		    rdns = false
		[realms]
		    $realm = {
		        kdc = 127.0.0.1:$2
		    }
	CONF
	cat >"$KRB5_KDC_PROFILE" <<-CONF
		[kdcdefaults]
		    kdc_listen = 127.0.0.1:$2
		    kdc_tcp_listen = 127.0.0.1:$2
		[realms]
		    $realm = {
		        database_name = $1/principal
		        key_stash_file = $1/stash
		        acl_file = $1/kadm5.acl
		        max_life = 10h
		        supported_enctypes = aes256-sha1:normal aes128-sha1:normal aes256-sha2:normal aes128-sha2:normal
		    }
		[logging]
		    kdc = FILE:$1/kdc.log
	CONF
	# The password of the database lies in the stash file; nobody needs it again.
	local password
	password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
	printf '%s\n%s\n' "$password" "$password" | kdb5_util create -r "$realm" -s >>"$1/setup.log" 2>&1
}

# add_principal FOLDER NAME [TYPE] makes a principal with random keys, of one encryption type if it is given, and writes them to
# FOLDER/NAME.keytab, where a slash in the name becomes a dot.
add_principal() {
	local keytab=$1/${2/\//.}.keytab
	printf '%s\n' "addprinc ${3:+-e $3:normal} -randkey $2" "ktadd -norandkey -k $keytab $2" |
		kadmin.local -r "$realm" >>"$1/setup.log" 2>&1
	[ -s "$keytab" ] # kadmin.local ends with 0 whatever happened
}

# start_kdc FOLDER PORT starts the KDC, waits until it answers and sets kdc_pid.
start_kdc() {
	krb5kdc -n -r "$realm" >>"$1/kdc.out" 2>&1 </dev/null &
	kdc_pid=$!
	local tries
	for ((tries = 0; tries < 100; tries++)); do
		accepts "127.0.0.1:$2" && return 0
		kill -0 "$kdc_pid" 2>/dev/null || break
		sleep 0.1
	done
	cat "$1/kdc.out" >&2
	return 1
}
