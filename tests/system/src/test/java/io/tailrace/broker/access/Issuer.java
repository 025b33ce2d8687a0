// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;

/**
 * A login service on this machine: it issues tokens and publishes its public key. It accepts any user name, also on a page for
 * browsers (OpenID Connect).
 */
public final class Issuer implements AutoCloseable {

    public static final String AUDIENCE = "events";

    private final HttpServer server;
    private final AtomicInteger given = new AtomicInteger();
    private HttpsServer encrypted;
    private final AtomicInteger keyCount = new AtomicInteger();
    private final Map<String, Map<String, String>> codes = new ConcurrentHashMap<>();
    private volatile RsaJsonWebKey key;
    private volatile RsaJsonWebKey shownKey;

    /** Adds further claims to the tokens that it issues. */
    private volatile Consumer<JwtClaims> saying = claims -> {};

    public Issuer() throws IOException, JoseException {
        changeKey();
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/keys", exchange -> answer(exchange, new JsonWebKeySet(List.of(shownKey)).toJson()));
        server.createContext("/.well-known/openid-configuration", exchange -> answer(exchange, description()));
        server.createContext("/authorize", this::authorize);
        server.createContext("/redeem", this::redeem);
        server.createContext("/farewell", exchange -> page(exchange, "Goodbye"));
        server.createContext("/token", exchange -> {
            String secret = Base64.getEncoder().encodeToString("robot:s3cret".getBytes(UTF_8));
            boolean isKnown =
                    ("Basic " + secret).equals(exchange.getRequestHeaders().getFirst("authorization"));
            given.incrementAndGet();
            JwtClaims claims = claims("robot");
            saying.accept(claims);
            answer(exchange, isKnown ? "{\"access_token\":\"" + signed(claims) + "\",\"expires_in\":600}" : "{}");
        });
        server.start();
    }

    private String description() {
        return new JsonObject()
                .put("issuer", url("/"))
                .put("authorization_endpoint", url("/authorize"))
                .put("token_endpoint", url("/redeem"))
                .put("jwks_uri", url("/keys"))
                .put("end_session_endpoint", url("/farewell"))
                .encode();
    }

    /** Asks for a name; sends the browser back with a code once there is one. */
    private void authorize(HttpExchange exchange) throws IOException {
        Map<String, String> asked = fields(exchange.getRequestURI().getRawQuery());
        if (!asked.containsKey("user")) {
            StringBuilder form =
                    new StringBuilder("<form action=\"/authorize\">Your name <input name=\"user\" autofocus>");
            asked.forEach((name, value) -> form.append("<input type=\"hidden\" name=\"")
                    .append(name)
                    .append("\" value=\"")
                    .append(value)
                    .append("\">"));
            page(exchange, form + "<button>Log in</button></form>");
            return;
        }
        String code = "code-" + given.incrementAndGet();
        codes.put(code, asked);
        exchange.getResponseHeaders()
                .set("location", asked.get("redirect_uri") + "?code=" + code + "&state=" + asked.get("state"));
        exchange.sendResponseHeaders(302, -1);
        exchange.close();
    }

    /** Shows the keys at an encrypted address, too, and returns that. */
    String encryptedKeys(Path identity) throws Exception {
        char[] password = Certificates.PASSWORD.toCharArray();
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(KeyStore.getInstance(identity.toFile(), password), password);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(own.getKeyManagers(), null, null);
        HttpsServer https = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        https.setHttpsConfigurator(new HttpsConfigurator(tls));
        https.createContext("/keys", exchange -> answer(exchange, new JsonWebKeySet(List.of(shownKey)).toJson()));
        https.start();
        encrypted = https;
        return "https://127.0.0.1:" + https.getAddress().getPort() + "/keys";
    }

    /** Issues a token to the client that asked for the code, as PKCE requires. */
    private void redeem(HttpExchange exchange) throws IOException {
        Map<String, String> brought =
                fields(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
        boolean hasHeader = exchange.getRequestHeaders().containsKey("authorization");
        if (hasHeader == brought.containsKey("client_id")) {
            answer(exchange, 400, "{\"error\":\"invalid_request\"}"); // as Okta: a client names itself once
            return;
        }
        Map<String, String> asked = codes.remove(brought.get("code"));
        if (asked == null
                || !asked.get("code_challenge").equals(challenge(brought.get("code_verifier")))
                || !asked.get("redirect_uri").equals(brought.get("redirect_uri"))) {
            answer(exchange, 400, "{\"error\":\"invalid_grant\"}");
            return;
        }
        JwtClaims claims = claims(asked.get("user"));
        claims.setAudience(asked.get("client_id"));
        claims.setClaim("nonce", asked.get("nonce"));
        saying.accept(claims);
        answer(exchange, new JsonObject().put("id_token", signed(claims)).encode());
    }

    private static String challenge(String verifier) {
        try {
            return Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(MessageDigest.getInstance("SHA-256").digest(verifier.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Map<String, String> fields(String encoded) {
        return Arrays.stream(encoded.split("&"))
                .map(field -> field.split("=", 2))
                .collect(Collectors.toMap(field -> field[0], field -> URLDecoder.decode(field[1], UTF_8)));
    }

    /** Has the tokens that it gives say more, or something else. */
    public void says(Consumer<JwtClaims> more) {
        saying = more;
    }

    /** How many tokens were requested. */
    int given() {
        return given.get();
    }

    public String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + path;
    }

    RsaJsonWebKey newKey() throws JoseException {
        RsaJsonWebKey made = RsaJwkGenerator.generateJwk(2048);
        made.setKeyId("key-" + keyCount.incrementAndGet());
        return made;
    }

    /** Signs with another key from now on, and shows that one alone. */
    public void changeKey() throws JoseException {
        key = newKey();
        shownKey = key;
    }

    /** Signs with another key from now on, and does not show it. */
    public void hideKey() throws JoseException {
        key = newKey();
    }

    JwtClaims claims(String user) {
        JwtClaims claims = new JwtClaims();
        claims.setIssuer(url("/"));
        claims.setAudience(AUDIENCE);
        claims.setSubject(user);
        claims.setIssuedAtToNow();
        claims.setExpirationTimeMinutesInTheFuture(10);
        return claims;
    }

    String token(String user) {
        return sign(claims(user), key);
    }

    String signed(JwtClaims claims) {
        return sign(claims, key);
    }

    String sign(JwtClaims claims, RsaJsonWebKey with) {
        JsonWebSignature signature = new JsonWebSignature();
        signature.setPayload(claims.toJson());
        signature.setKey(with.getPrivateKey());
        signature.setKeyIdHeaderValue(with.getKeyId());
        signature.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
        try {
            return signature.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void answer(HttpExchange exchange, String json) throws IOException {
        answer(exchange, 200, json);
    }

    private static void answer(HttpExchange exchange, int status, String json) throws IOException {
        exchange.getResponseHeaders().set("content-type", "application/json");
        send(exchange, status, json);
    }

    private static void page(HttpExchange exchange, String body) throws IOException {
        exchange.getResponseHeaders().set("content-type", "text/html");
        send(exchange, 200, "<!doctype html><link rel=\"icon\" href=\"data:,\"><title>Log-in service</title>" + body);
    }

    private static void send(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            byte[] bytes = body.getBytes(UTF_8);
            exchange.sendResponseHeaders(status, bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        if (encrypted != null) {
            encrypted.stop(0);
        }
    }
}
