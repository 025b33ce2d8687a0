# SPDX-License-Identifier: Apache-2.0
# Writes the keys and certificates of CertificateFilesTest into the current directory. It needs OpenSSL 3 and GNU date.
set -eu

cat > ca.cnf << 'END'
[ca]
default_ca = test
[test]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
commonName = supplied
[authority]
basicConstraints = critical,CA:true
[server]
subjectAltName = DNS:localhost
[shop]
subjectAltName = DNS:shop.example
[client]
subjectAltName = DNS:localhost
extendedKeyUsage = clientAuth
END
: > index

# issue NAME KEY ISSUER EXTENSIONS [FIRST_DAY LAST_DAY [SUBJECT]]
issue() {
  if [ "$1" = "$3" ]; then signer=-selfsign; else signer="-cert $3.crt"; fi
  openssl req -new -key "$2.key" -subj "/CN=${7:-$1}" -out request
  openssl ca -batch -notext -config ca.cnf $signer -keyfile "$3.key" -extensions "$4" -in request -out "$1.crt" \
    -startdate "$(date -u -d "${5:--1} days" +%y%m%d%H%M%SZ)" -enddate "$(date -u -d "${6:-365} days" +%y%m%d%H%M%SZ)"
}

for name in root other middle twin old ec; do openssl ecparam -genkey -name prime256v1 -out $name.key; done
openssl ecparam -genkey -name secp521r1 -out p521.key
openssl genrsa -traditional -out rsa.key 2048
openssl genpkey -algorithm ed25519 -out ed.key
openssl genpkey -algorithm rsa-pss -out pss.key

issue root root root authority
issue other other other authority -100 30
issue middle middle root authority
issue middle-expired middle root authority -100 -1 middle
issue middle-ending middle root authority -100 3 middle
issue twin twin root authority -1 365 middle
for name in old ec p521 rsa ed pss; do issue $name $name middle server; done
issue future ec middle server 7 365
issue expired ec middle server -100 -1
issue shop ec middle shop
issue client ec middle client
issue guest ec other client
issue stranger ec twin server

pass='-passout pass:changeit'
openssl pkcs8 -topk8 -nocrypt -in rsa.key -out pkcs8.key
openssl pkcs8 -topk8 -in ec.key -out aes.key $pass
openssl pkcs8 -topk8 -v2 des3 -in ec.key -out des3.key $pass
openssl pkcs8 -topk8 -v2 aes192 -v2prf hmacWithSHA1 -in ec.key -out sha1.key $pass
openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in ec.key -out pbes1.key $pass
openssl pkcs8 -topk8 -scrypt -in ec.key -out scrypt.key $pass
openssl pkcs8 -topk8 -in ec.key -out locked.key -passout pass:another
openssl rsa -traditional -aes256 -in rsa.key -out rsa-aes.key $pass
openssl ec -des3 -in ec.key -out ec-des3.key $pass
openssl ec -in ec.key -outform DER -out key.der
openssl x509 -in ec.crt -outform DER -out ec.der
openssl crl2pkcs7 -nocrl -certfile middle.crt -certfile ec.crt -out chain.p7b
openssl pkcs12 -export -inkey ec.key -in ec.crt -certfile middle.crt -out ec.p12 $pass
openssl pkcs12 -export -inkey ec.key -in ec.crt -out locked.p12 -passout pass:another
openssl pkcs12 -in ec.p12 -nodes -passin pass:changeit -out bags.pem
head -n 4 middle.crt > cut.crt
head -c 400 ec.p12 > cut.p12
: > empty
