# Makes what an administrator makes once: an authority, certificates, key stores in three formats, JAAS files. Source it.

# The password of every key store; those of people are in the JAAS files.
store_password=store-secret

# Keys on a curve are made at once, RSA's aren't: the server alone has one.
curve=(-newkey ec -pkeyopt ec_paramgen_curve:P-256)

# make_authority NAME makes a certificate authority: NAME.pem and NAME.key.
make_authority() {
	openssl req -x509 "${curve[@]}" -nodes -days 2 -subj "/O=interop/CN=$1" -keyout "$1.key" -out "$1.pem"
}

# make_certificate AUTHORITY NAME KIND... makes a certificate for CN=NAME,O=interop that is right for a server on this machine too,
# and puts it with its key into NAME.pem and NAME.p12. KIND are the options of a new key, and maybe of another subject.
make_certificate() {
	openssl req -nodes -subj "/O=interop/CN=$2" "${@:3}" -keyout "$2.key" -out "$2.csr" &&
		openssl x509 -req -in "$2.csr" -CA "$1.pem" -CAkey "$1.key" -set_serial "0x$(openssl rand -hex 8)" -days 2 \
			-extfile names.ext -out "$2.crt" &&
		cat "$2.crt" "$2.key" >"$2.pem" &&
		openssl pkcs12 -export -name "$2" -in "$2.crt" -inkey "$2.key" -passout "pass:$store_password" -out "$2.p12"
}

# run_keytool ARGUMENT... runs keytool, whose start takes most of its time.
run_keytool() { keytool -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -noprompt "$@" -storepass "$store_password"; }

# make_credentials FOLDER makes everything; it is the folder's only content.
make_credentials() (
	mkdir -p "$1" && cd "$1" || exit 1
	echo 'subjectAltName=DNS:localhost,IP:127.0.0.1' >names.ext
	make_authority authority && make_authority other || exit 1
	local name pids=()
	make_certificate authority server -newkey rsa:2048 & pids+=($!)
	for name in amy boss kafka; do make_certificate authority "$name" "${curve[@]}" & pids+=($!); done
	# Java has names of its own for parts of a subject, and ways to write them.
	make_certificate authority unusual "${curve[@]}" -utf8 -multivalue-rdn \
		-subj '/DC=org/ST=Köln/O=A, "B"/OU=x+OU=y/serialNumber=7/emailAddress=a@b.c/UID=1/CN= #Zoë=<1>; ' & pids+=($!)
	make_certificate other stranger "${curve[@]}" & pids+=($!)
	run_keytool -importcert -alias authority -file authority.pem -storetype JKS -keystore trust.jks & pids+=($!)
	run_keytool -importcert -alias authority -file authority.pem -storetype PKCS12 -keystore trust.p12 & pids+=($!)
	for name in "${pids[@]}"; do wait "$name" || exit 1; done
	pids=()
	for name in server amy; do
		run_keytool -importkeystore -srckeystore "$name.p12" -srcstorepass "$store_password" -deststoretype JKS -destkeystore "$name.jks" &
		pids+=($!)
	done
	for name in "${pids[@]}"; do wait "$name" || exit 1; done
	write_jaas
)

# write_jaas writes the servers' JAAS file and that of the clients, in which each section is a client of its own.
write_jaas() {
	local module=org.apache.zookeeper.server.auth.DigestLoginModule name password
	cat >server.jaas <<-JAAS
		Server {
		       $module required
		       user_amy="amy-secret"
		       user_boss="boss-secret"
		       user_kafka="kafka-secret"
		       user_hdfs="hdfs-secret"
		       user_super="super-secret";
		};
		QuorumServer {
		       $module required
		       user_member="member-secret";
		};
		QuorumLearner {
		       $module required
		       username="member"
		       password="member-secret";
		};
	JAAS
	# Kafka and Curator take the section Client, if they aren't told another.
	while read -r section name password; do
		printf '%s {\n       %s required\n       username="%s"\n       password="%s";\n};\n' "$section" "$module" "$name" "$password"
	done >client.jaas <<-USERS
		Client kafka kafka-secret
		Amy amy amy-secret
		Boss boss boss-secret
		Hdfs hdfs hdfs-secret
		Super super super-secret
		WrongPassword amy guessed
		UnknownUser nobody amy-secret
	USERS
}
