# The servers of the secure suite, each with a zoo.cfg as ZooKeeper's and Kafka's manuals show it, and with the JAAS file named in
# java.env. Source it behind lib.sh and credentials.sh; $classpath has ZooKeeper, $brief the options of its JVM.
#
#   open      an ensemble whose members authenticate each other by certificate and SASL. It takes every client, who may authenticate by
#             SASL, certificate and digest, and whom a follower serves: from there an identity has the longest way. Key stores: JKS
#   closed    sessionRequireClientSASLAuth: nobody without SASL. Key stores: PKCS12
#   unified   TLS and plaintext at one port; enforce.auth wants a certificate or a digest. Keys: PEM

server_folders=() server_pids=()

# write_secure_config NAME PORT EXTENSION TRUST prints the lines that all have; more come from standard input.
write_secure_config() {
	local folder=$INTEROP_TMP/$1
	mkdir -p "$folder/data"
	cat - >"$folder/zoo.cfg" <<-CONFIG
		tickTime=2000
		dataDir=$folder/data
		clientPort=$2
		clientPortAddress=127.0.0.1
		maxClientCnxns=0
		admin.enableServer=false
		serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
		authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
		authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider
		ssl.keyStore.location=$INTEROP_CREDENTIALS/server.$3
		ssl.trustStore.location=$INTEROP_CREDENTIALS/$4
	CONFIG
	[ "$3" = pem ] || printf 'ssl.%s.password=%s\n' keyStore "$store_password" trustStore "$store_password" >>"$folder/zoo.cfg"
	# ZooKeeper has no DIGEST-MD5 unless it is told that FIPS doesn't matter.
	echo "SERVER_JVMFLAGS=\"-Djava.security.auth.login.config=$INTEROP_CREDENTIALS/server.jaas -Dzookeeper.fips-mode=false\"" >"$folder/java.env"
	server_folders+=("$folder")
}

# start_secure FOLDER starts ZooKeeper, with the flags that its script would take from java.env, or Troupe, which reads them itself.
start_secure() {
	if [ "$INTEROP_KIND" = zookeeper ]; then
		(
			. "$1/java.env"
			read -r -a flags <<<"$SERVER_JVMFLAGS"
			exec java -Xmx256m "${brief[@]}" "${flags[@]}" -cp "$classpath" \
				org.apache.zookeeper.server.quorum.QuorumPeerMain "$1/zoo.cfg"
		) >"$1/server.log" 2>&1 </dev/null &
		server_pid=$!
	else
		start_troupe "$1" "$INTEROP_BINARY"
	fi
	server_pids+=("$server_pid")
}

# write_open_member ID PORT... adds to the zoo.cfg of a member: the ports are its secure one, and for the quorum and the election of all.
write_open_member() {
	local folder=$INTEROP_TMP/open$1
	echo "$1" >"$folder/data/myid"
	cat >>"$folder/zoo.cfg" <<-CONFIG
		secureClientPort=$2
		secureClientPortAddress=127.0.0.1
		superUser=boss
		X509AuthenticationProvider.superUser=CN=boss,O=interop
		DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=
		initLimit=10
		syncLimit=5
		server.1=127.0.0.1:$3:$4
		server.2=127.0.0.1:$5:$6
		server.3=127.0.0.1:$7:$8
		sslQuorum=true
		quorum.auth.enableSasl=true
		quorum.auth.learnerRequireSasl=true
		quorum.auth.serverRequireSasl=true
	CONFIG
	# The members show each other the certificates that they show to clients.
	sed -i 's/^ssl\.\(.*Store.*\)/&\nssl.quorum.\1/' "$folder/zoo.cfg"
}

# start_servers starts all of them, waits until they serve, and tells the clients their addresses.
start_servers() {
	local ports id i
	mapfile -t ports < <(free_ports 15)
	for id in 1 2 3; do
		write_secure_config "open$id" "${ports[id - 1]}" jks trust.jks
		write_open_member "$id" "${ports[id + 4]}" "${ports[@]:9}"
	done
	write_secure_config closed "${ports[3]}" p12 trust.p12
	cat >>"$INTEROP_TMP/closed/zoo.cfg" <<-CONFIG
		secureClientPort=${ports[8]}
		secureClientPortAddress=127.0.0.1
		sessionRequireClientSASLAuth=true
	CONFIG
	write_secure_config unified "${ports[4]}" pem authority.pem
	cat >>"$INTEROP_TMP/unified/zoo.cfg" <<-CONFIG
		client.portUnification=true
		enforce.auth.enabled=true
		enforce.auth.schemes=x509,digest
	CONFIG
	for i in "${!server_folders[@]}"; do start_secure "${server_folders[i]}"; done
	for i in "${!server_folders[@]}"; do
		await_server "127.0.0.1:${ports[i]}" "${server_pids[i]}" "${server_folders[i]}/server.log" || return 1
	done
	id=1
	[ "$(mode_of "127.0.0.1:${ports[0]}")" = follower ] || id=2
	export INTEROP_OPEN=127.0.0.1:${ports[id - 1]} INTEROP_OPEN_TLS=127.0.0.1:${ports[id + 4]}
	export INTEROP_CLOSED=127.0.0.1:${ports[3]} INTEROP_CLOSED_TLS=127.0.0.1:${ports[8]} INTEROP_UNIFIED=127.0.0.1:${ports[4]}
}

stop_servers() {
	local pid
	for pid in "${server_pids[@]}"; do stop_server "$pid"; done
}
