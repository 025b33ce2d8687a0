// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.gateway.request.KeyScope;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TokenTest {

    /** Seals with a sum of the bytes. */
    private static final Access ACCESS = new Access() {
        @Override
        public boolean allows(
                KafkaPrincipal principal, String host, AclOperation operation, ResourceType type, String resource) {
            return true;
        }

        @Override
        public Optional<byte[]> sign(String user, byte[] text) {
            return Optional.of(new byte[] {(byte) Arrays.hashCode(text)});
        }
    };

    private static Token token(KeyScope keys) {
        return new Token("shop", "mira", "", 1, 5, Grant.ofEach(List.of("chat"), true, true, keys), "{\"a\":\"é\"}", 0);
    }

    @Test
    void opensTheOriginalFormatAsANodeOfTheLastReleaseWritesIt() {
        String writes = "'reads':true,'writes':true,'data':{'a':'é'},";

        assertThat(Token.open(sealed(writes + "'topics':['chat'],'tailrace.stamp':'1.2.3','account':'id'"), ACCESS))
                .contains(token(null)
                        .withKnownRevocation(7)
                        .withStamp(new Stamp(1, 2, 3))
                        .withAccount("id"));
        assertThat(Token.open(
                        sealed(writes + "'keyTopics':['chat'],'keys':['mira','ü*'],'beginnings':['room7/']"), ACCESS))
                .contains(token(KeyScope.of(List.of("mira", "ü*"), List.of("room7/")))
                        .withKnownRevocation(7));
        assertThat(Token.open(
                        sealed("'reads':true,'writes':false,'groupTopics':['chat'],'groups':['pages-*']"), ACCESS))
                .contains(tokenForGroups(null).withKnownRevocation(7));
    }

    @Test
    void rejectsTheOriginalFormatWithTheSignatureOfOtherFields() {
        String reader = sealed("'reads':true,'writes':false,'topics':['chat']");
        String writer = sealed("'reads':true,'writes':true,'topics':['chat']");

        assertThat(Token.open(writer, ACCESS)).isPresent();
        assertThat(Token.open(writer.substring(0, writer.indexOf('.')) + reader.substring(reader.indexOf('.')), ACCESS))
                .isEmpty();
    }

    private static String sealed(String fields) {
        String json = "{'by':'shop','user':'mira','until':5,'at':1,'tailrace.revoked':7," + fields + "}";
        Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
        String text = base64.encodeToString(json.replace('\'', '"').getBytes(UTF_8));
        return text + "."
                + base64.encodeToString(
                        ACCESS.sign("shop", text.getBytes(UTF_8)).orElseThrow());
    }

    @Test
    void opensOnlyTheGroupsThatAGrantForAllKeysNames() {
        assertThat(tokenForGroups(null).coversGroup("pages-1", "chat")).isTrue();
        assertThat(tokenForGroups(null).coversGroup("billing", "chat")).isFalse();
        assertThat(tokenForGroups(null).coversGroup("pages-1", "orders")).isFalse();
        assertThat(token(null).coversGroup("pages-1", "chat")).isFalse();
        assertThat(tokenForGroups(KeyScope.of(List.of("mira"), List.of())).coversGroup("pages-1", "chat"))
                .isFalse();
    }

    private static Token tokenForGroups(KeyScope keys) {
        List<Grant> grants = Grant.ofEach(List.of("chat"), true, false, keys, List.of("pages-*"));
        return new Token("shop", "mira", "", 1, 5, grants, Token.NO_DATA, 0);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "issued before, -1000, false, true",
        "issued before on a clock that was an hour ahead, 3600000, false, true",
        "issued after, 1000, true, false",
        "issued after on a clock that was set back, -3600000, true, false",
        "issued just after by a node that had not read it, 100, false, false",
        "issued after the node had dropped it, 90000000, false, false"
    })
    void aRevocationEndsTheTokensThatWereIssuedBeforeIt(String when, long aheadMs, boolean isKnown, boolean ends) {
        long revokedAtMs = 1_800_000_000_000L;
        Token token = new Token("shop", "shop", "mira", revokedAtMs + aheadMs, 0, List.of(), Token.NO_DATA, 0);

        assertThat(token.withKnownRevocation(isKnown ? revokedAtMs : 0).isEndedBy(revokedAtMs))
                .as(when)
                .isEqualTo(ends);
        assertThat(token.isEndedBy(revokedAtMs)).as("by its time alone").isEqualTo(aheadMs <= 0);
    }
}
