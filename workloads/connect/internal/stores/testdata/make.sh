#!/bin/sh
# Makes the stores of this folder with the tools that people make theirs with: OpenSSL 3 and Java 17.
# Passwords: "store-secret" for stores, "key-secret" for the key in separate.jks.
set -eu
cd "$(dirname "$0")"
rm -f *.pem *.p12 *.jks *.der
openssl ecparam -name prime256v1 -genkey -noout -out ca-key.pem
openssl req -x509 -new -key ca-key.pem -days 36500 -subj "/CN=Soak test CA" -out ca.pem
openssl ecparam -name prime256v1 -genkey -noout -out ec.pem
openssl req -new -key ec.pem -subj "/CN=client" | openssl x509 -req -CA ca.pem -CAkey ca-key.pem -CAcreateserial -days 36500 -out client.pem
openssl pkcs8 -topk8 -nocrypt -in ec.pem -out key.pem
openssl pkcs8 -topk8 -in ec.pem -passout pass:store-secret -out encrypted.pem
openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in ec.pem -passout pass:store-secret -out old-encryption.pem
for scheme in PBE-SHA1-RC4-128 PBE-SHA1-RC4-40 PBE-MD5-DES PBE-SHA1-RC2-40; do
	openssl pkcs8 -topk8 -provider legacy -provider default -v1 $scheme -in ec.pem -passout pass:store-secret -out $scheme.pem
done
openssl ec -in ec.pem -aes128 -passout pass:store-secret -out older-encryption.pem
openssl x509 -in ca.pem -outform DER -out ca.der
openssl pkcs12 -export -inkey ec.pem -in client.pem -certfile ca.pem -name client -passout pass:store-secret -out openssl.p12
openssl pkcs12 -export -nokeys -in ca.pem -passout pass:store-secret -out untrusted.p12
keytool -importcert -noprompt -alias ca -file ca.pem -keystore trust.p12 -storetype PKCS12 -storepass store-secret
keytool -importcert -noprompt -alias ca -file ca.pem -keystore trust.jks -storetype JKS -storepass store-secret
for type in PKCS12 JKS; do
	keytool -importkeystore -noprompt -srckeystore openssl.p12 -srcstorepass store-secret \
		-destkeystore "keytool.$(echo $type | sed 's/PKCS12/p12/;s/JKS/jks/')" -deststoretype $type -deststorepass store-secret
done
keytool -importkeystore -noprompt -srckeystore openssl.p12 -srcstorepass store-secret -srcalias client \
	-destkeystore separate.jks -deststoretype JKS -deststorepass store-secret -destkeypass key-secret
keytool -importcert -noprompt -alias ca -file ca.pem -keystore trust.jceks -storetype JCEKS -storepass store-secret
rm -f ca-key.pem ca.srl
