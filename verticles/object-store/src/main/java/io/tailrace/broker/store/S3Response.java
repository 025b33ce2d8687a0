// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** A whole response of an S3 server. */
record S3Response(int status, Buffer body) {

    boolean isOk() {
        return status / 100 == 2;
    }

    /** Whether the same request may succeed in a moment. */
    boolean isTransient() {
        return status == 408
                || status == 409
                || status == 429
                || status >= 500
                || (status == 400 && error().contains("RequestTimeout"));
    }

    /** The texts of the elements of the XML body, by name. */
    Map<String, List<String>> elements() throws IOException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_COALESCING, true);
        Map<String, List<String>> found = new HashMap<>();
        try {
            XMLStreamReader xml = factory.createXMLStreamReader(new StringReader(body.toString(UTF_8)));
            String name = "";
            while (xml.hasNext()) {
                switch (xml.next()) {
                    case XMLStreamConstants.START_ELEMENT -> {
                        name = xml.getLocalName();
                        found.putIfAbsent(name, new ArrayList<>());
                    }
                    case XMLStreamConstants.CHARACTERS ->
                        found.computeIfAbsent(name, first -> new ArrayList<>()).add(xml.getText());
                    default -> name = "";
                }
            }
            return found;
        } catch (XMLStreamException malformed) {
            throw new IOException("the response is not the XML of an S3 server", malformed);
        }
    }

    /** The status, with the server's code and message if it sent any. */
    String error() {
        try {
            Map<String, List<String>> elements = elements();
            return Stream.of("Code", "Message", "Region")
                    .flatMap(name -> elements.getOrDefault(name, List.of()).stream())
                    .collect(Collectors.joining(": ", status + " ", ""))
                    .strip();
        } catch (IOException noXml) {
            return Integer.toString(status);
        }
    }
}
