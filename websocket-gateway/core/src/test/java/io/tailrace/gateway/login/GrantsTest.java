// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.gateway.access.Access;
import io.tailrace.gateway.access.Grant;
import io.tailrace.gateway.access.Token;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.request.BadFrameException;
import io.tailrace.gateway.request.KeyScope;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A token opens only what was written out, whether a node issues it or a backend signs it. JSON has single quotes. */
final class GrantsTest {

    private static final long NOW_MS = 1_000_000;

    private final Access access = new Access() {
        @Override
        public boolean allows(
                KafkaPrincipal principal, String host, AclOperation operation, ResourceType type, String resource) {
            return true;
        }

        @Override
        public boolean hasTenants(String topic) {
            return topic.equals("tickets");
        }

        @Override
        public Optional<byte[]> sign(String user, byte[] text) {
            return Optional.of(user.getBytes(UTF_8));
        }
    };

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            {'topic':'chat','access':'read'}                           | 'keys':['*'] for all
            {'topic':'chat','access':'read','keys':null}               | 'keys':['*'] for all
            {'topic':'chat','access':'append'}                         | 'keys':['*'] for all
            {'topic':'chat','access':'read','groups':[]}               | 'keys':['*'] for all
            {'topic':'chat','access':'read','keys':['']}               | empty text
            {'topic':'chat','access':'read','keys':[null]}             | list of texts
            {'topic':'chat','access':'read','keys':['*',{}]}           | list of texts
            {'topic':'chat','access':'read','keys':'*'}                | must be an array
            {'topic':'chat','access':'read','groups':['g']}            | 'keys':['*'] for all
            {'topic':'chat','access':'read','groups':[''],'keys':['*']} | list of names
            {'topic':'chat','access':'read','groups':['g'],'keys':[]}  | does not go with
            {'topic':'chat','keys':['room']}                           | has no 'access'
            {'topic':'chat','access':null,'keys':['room']}             | has no 'access'
            {'topic':'','access':'read','keys':['room']}               | name its 'topic'
            {'access':'read','keys':['room']}                          | name its 'topic'
            """)
    void anIncompleteGrantIsAnErrorThatNamesTheRemedy(String grant, String remedy) {
        assertThatThrownBy(() -> TokenRequest.parse(json("{'name':'eve','grants':[" + grant + "]}")))
                .isInstanceOf(BadFrameException.class)
                .hasMessageContaining(json(remedy));
        assertThatThrownBy(() -> open(signed(grant, "")))
                .isInstanceOf(BadFrameException.class)
                .hasMessageContaining(json(remedy));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
            ``                                                | 'topics':['*'] for all
            {'name':'eve'}                                    | 'topics':['*'] for all
            {'user':'mira','access':'read','keys':['a']}      | 'topics':['*'] for all
            {'topics':null,'access':'read','keys':['a']}      | 'topics':['*'] for all
            {'name':'eve','topics':['chat'],'access':'read'}  | 'keys':['*'] for all
            {'topics':['chat'],'access':'read'}               | 'keys':['*'] for all
            {'topics':['chat'],'keys':['a']}                  | has no 'access'
            """)
    void soIsAnIncompleteRequestWithoutGrants(String request, String remedy) {
        assertThatThrownBy(() -> TokenRequest.parse(json(request)))
                .isInstanceOf(BadFrameException.class)
                .hasMessageContaining(json(remedy));
    }

    @Test
    void anAsteriskOpensAllRecordsAndGoesWithGroups() throws Exception {
        Token token = open(signed("{'topic':'jobs','access':'all','keys':['*'],'groups':['g']}", ""));

        assertThat(token.grants()).containsExactly(new Grant("jobs", true, true, null, List.of("g"), false));
        assertThat(readable("{'topic':'jobs','access':'read','keys':[{'key':'*'}]}", "jobs"))
                .isEqualTo(KeyScope.of(List.of("*"), List.of()));
    }

    /** Nodes of 0.8.0 write the same form, and their tokens must stay valid. */
    @Test
    void aNodeWritesAllRecordsAsAGrantWithoutKeys() throws Exception {
        String ofNodes = "{'topic':'news','access':'read'}";
        List<Grant> grants = TokenRequest.parse(json("{'topics':['news'],'access':'read','keys':['*']}"))
                .grants();
        String issued = Jwt.sign(new Token("shop", "shop", "eve", NOW_MS, 2 * NOW_MS, grants, Token.NO_DATA, 1), access)
                .orElseThrow();

        JsonObject claims =
                new JsonObject(new String(Base64.getUrlDecoder().decode(issued.split("\\.", -1)[1]), UTF_8));
        assertThat(claims.getJsonArray("grants").encode()).isEqualTo(json("[" + ofNodes + "]"));
        assertThat(open(issued).grants()).isEqualTo(grants);
        assertThat(open(signed(ofNodes, ",'tailrace.revoked':0")).grants()).isEqualTo(grants);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1*", "acme", "acme/", "/*", "/7"})
    void onAViewAnEntryMustNameAWholeTenant(String entry) throws Exception {
        String grant = "{'topic':'tickets','access':'read','keys':['2/*','3/7','" + entry + "']}";

        assertThatThrownBy(() -> open(signed(grant, ""))).hasMessageContainingAll(entry, "TENANT/*");
        String byPrefix = grant.replace("tickets", "tick*");
        assertThat(readable(byPrefix, "tickets")).isEqualTo(KeyScope.of(List.of("3/7"), List.of("2/")));
        assertThat(readable(byPrefix, "ticker").contains(entry.getBytes(UTF_8))).isTrue();
    }

    @Test
    void anInvalidEntryOfOneGrantHidesNoTenantOfAnother() throws Exception {
        String grants =
                "{'topic':'*','access':'read','keys':['1*']},{'topic':'tickets','access':'read','keys':['1/*']}";

        assertThat(readable(grants, "tickets")).isEqualTo(KeyScope.of(List.of(), List.of("1/")));
    }

    /** A node without a login would otherwise ignore the token, and the mistake would first show in production. */
    @Test
    void aTokenWithAnIncompleteGrantIsStillRecognized() throws Exception {
        String token = signed("{'topic':'chat'}", "");

        assertThat(new Jwt(access).isOwn(token)).isTrue();
        assertThat(new Jwt(access).isOwn(token + "x")).isFalse();
    }

    private KeyScope readable(String grants, String topic) throws Exception {
        return Visitor.bearing(open(signed(grants, "")), "127.0.0.1", access).keys(topic);
    }

    private Token open(String token) {
        return new Jwt(access).open(token, NOW_MS).orElseThrow();
    }

    private String signed(String grants, String moreClaims) throws Exception {
        Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
        String claims = "{'iss':'shop','sub':'eve','iat':1000,'exp':2000,'grants':[" + grants + "]" + moreClaims + "}";
        String text = base64.encodeToString(json("{'alg':'HS256'}").getBytes(UTF_8)) + "."
                + base64.encodeToString(json(claims).getBytes(UTF_8));
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(Jwt.key("shop", access).orElseThrow().getBytes(UTF_8), "HmacSHA256"));
        return text + "." + base64.encodeToString(mac.doFinal(text.getBytes(UTF_8)));
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }
}
