// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.ReflectionException;

/** A changing set of read-only MBeans. Not thread-safe, but any thread may read the beans. */
final class MetricBeans {

    /** Supplies the attributes of a bean, by name. The names never change. */
    interface Attributes extends Supplier<Map<String, Object>> {}

    private final MBeanServer server;
    private final Map<String, Bean> registered = new HashMap<>();

    MetricBeans(MBeanServer server) {
        this.server = server;
    }

    /** Registers these beans, by object name, and removes all others. */
    void replaceAll(Map<String, Attributes> beans) throws JMException {
        for (String name : registered.keySet().stream()
                .filter(name -> !beans.containsKey(name))
                .toList()) {
            server.unregisterMBean(new ObjectName(name));
            registered.remove(name);
        }
        for (Map.Entry<String, Attributes> entry : beans.entrySet()) {
            Bean known = registered.get(entry.getKey());
            if (known == null) {
                Bean bean = new Bean(entry.getValue());
                server.registerMBean(bean, new ObjectName(entry.getKey()));
                registered.put(entry.getKey(), bean);
            } else {
                known.attributes = entry.getValue();
            }
        }
    }

    private static final class Bean implements DynamicMBean {

        private volatile Attributes attributes;

        Bean(Attributes attributes) {
            this.attributes = attributes;
        }

        @Override
        public Object getAttribute(String name) throws AttributeNotFoundException {
            Object value = attributes.get().get(name);
            if (value == null) {
                throw new AttributeNotFoundException(name);
            }
            return value;
        }

        @Override
        public AttributeList getAttributes(String[] names) {
            Map<String, Object> values = attributes.get();
            AttributeList found = new AttributeList();
            for (String name : names) {
                if (values.containsKey(name)) {
                    found.add(new Attribute(name, Objects.requireNonNull(values.get(name))));
                }
            }
            return found;
        }

        @Override
        public MBeanInfo getMBeanInfo() {
            MBeanAttributeInfo[] described = attributes.get().entrySet().stream()
                    .map(it -> new MBeanAttributeInfo(
                            it.getKey(),
                            it.getValue().getClass().getName(),
                            "Attribute exposed for management",
                            true,
                            false,
                            false))
                    .toArray(MBeanAttributeInfo[]::new);
            return new MBeanInfo(getClass().getName(), "A metric with Kafka's name", described, null, null, null);
        }

        @Override
        public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
            throw new AttributeNotFoundException(attribute.getName() + " is read-only");
        }

        @Override
        public AttributeList setAttributes(AttributeList values) {
            return new AttributeList();
        }

        @Override
        public Object invoke(String operation, Object[] arguments, String[] signature) throws ReflectionException {
            throw new ReflectionException(new NoSuchMethodException(operation));
        }
    }
}
