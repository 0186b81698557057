package io.walrus.it.architecture;

import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The allowed dependencies between packages: one line for each package, and one for a class that is
 * the entry point to packages which import its own. The packages of the client and the node, except
 * the protocol, may also use {@code text}. The lines of {@code protocol} and {@code metadata}
 * include their subpackage {@code internal}.
 */
final class ModuleMap {

    private static final String MAP =
            """
            wal.format              :
            wal.disk                :
            wal.thread              :
            wal.time                :
            wal                     :
            wal.uring               : wal wal.disk wal.thread
            wal.health              : wal wal.disk wal.format
            wal.file                : wal wal.disk wal.format wal.health
            wal.stream              : wal wal.time wal.disk wal.format wal.health wal.thread wal.file
            wal.catalog             : wal wal.disk wal.format wal.health
            wal.commit              : wal wal.disk wal.format wal.health wal.thread wal.file wal.stream
            wal.recovery            : wal wal.disk wal.format wal.health wal.file wal.stream wal.catalog
            wal.engine              : wal wal.disk wal.format wal.health wal.thread wal.file wal.stream wal.catalog wal.commit wal.recovery
            wal.Wal                 : wal wal.disk wal.format wal.thread wal.stream wal.commit wal.health wal.engine wal.uring
            wal.tool                : wal wal.disk wal.format wal.health wal.file wal.catalog wal.recovery

            metadata                :
            metadata.lease          : metadata
            metadata.codec          : metadata
            metadata.raft           : metadata metadata.lease
            metadata.raft.classpath :
            metadata.raft.transport : metadata metadata.codec
            metadata.raft.storage   : metadata metadata.codec metadata.raft
            metadata.raft.replication : metadata metadata.codec metadata.raft metadata.raft.storage metadata.raft.transport
            metadata.raft.lease     : metadata metadata.codec metadata.lease metadata.raft metadata.raft.storage metadata.raft.replication metadata.raft.transport
            metadata.raft.membership : metadata metadata.lease metadata.codec metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease
            metadata.raft.lifecycle : metadata metadata.raft.classpath metadata.codec metadata.lease metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease metadata.raft.membership
            metadata.raft.RaftMetadata : metadata metadata.raft.classpath metadata.lease metadata.raft metadata.raft.storage metadata.raft.transport metadata.raft.replication metadata.raft.lease metadata.raft.membership metadata.raft.lifecycle
            metadata.raft.PortRpcFactory : metadata.raft.transport

            internal                : protocol
            text                    :
            internal.store :
            internal.wire           :
            protocol                : internal.wire
            report                  : internal protocol
            internal.report         : report
            internal.backup         : internal internal.report protocol report
            client.common           : internal protocol
            client                  : client.common internal internal.report internal.wire protocol report
            client.connection       : client client.common internal internal.wire protocol report
            client.VerbClient       : client.common client.connection internal internal.wire protocol report
            client.bus              : client internal protocol report
            client.micrometer       : client protocol report
            cli                     :
            cli.load                : client protocol report
            cli.output              : cli client internal internal.wire protocol report
            cli.input               : cli.output protocol report
            cli.connection          : cli cli.input cli.output client internal internal.report internal.store protocol report
            cli.command             : cli cli.connection cli.input cli.output client internal protocol report
            cli.backup              : cli cli.access cli.command cli.connection cli.input cli.output client internal internal.backup internal.store internal.wire protocol report
            cli.access              : cli cli.command cli.connection cli.output internal protocol report
            cli.cursor              : cli.command cli.connection cli.input cli.output client protocol report
            cli.group               : cli.command cli.connection cli.input cli.output client internal protocol report
            cli.transaction         : cli cli.command cli.connection cli.input cli.output protocol report
            cli.retention           : cli cli.command cli.connection cli.input cli.output client protocol report
            cli.bench               : cli cli.command cli.connection cli.input cli.load cli.output client internal protocol report
            cli.cluster             : cli cli.command cli.connection cli.input cli.output cli.retention cli.transfer client internal.wire protocol report
            cli.entry               : cli cli.command cli.connection cli.input cli.output cli.retention client internal internal.report protocol report
            cli.transfer            : cli cli.command cli.connection cli.input cli.output cli.retention client internal internal.report internal.store protocol report
            cli.fastpath            : cli.connection cli.entry cli.output cli.retention client internal.wire protocol report
            cli.repl                : cli cli.command cli.connection cli.entry cli.input cli.output cli.retention client protocol report
            cli.ClassArchiveTraining : cli.connection cli.fastpath client report
            cli.topic               : cli cli.command cli.connection cli.group cli.input cli.output cli.retention cli.transfer client internal protocol report
            cli.WalrusCommandLine   : cli.access cli.backup cli.bench cli.cluster cli.command cli.connection cli.cursor cli.entry cli.fastpath cli.group cli.output cli.repl cli.topic cli.transaction cli.transfer

            node.task               : internal metadata protocol report wal.time
            node.task.logging       : internal node.task wal.health
            node.options            : internal internal.store metadata wal
            node.security.tls       :
            node.security.access    : internal internal.wire metadata node.options node.security.tls node.task node.task.logging protocol
            node.security           : metadata.raft.storage node node.options node.security.access node.security.tls node.task
            node.storage.directory  : metadata metadata.codec metadata.raft metadata.raft.storage node.storage.remote wal.format
            node.storage.format     : internal metadata metadata.lease node.task protocol wal
            node.storage.remote     : internal.store metadata metadata.codec node.task
            node.storage.engine     : internal metadata metadata.lease node.storage.format node.task protocol wal wal.health wal.stream
            node.storage.producer   : internal metadata metadata.lease node.storage.engine node.storage.format node.task protocol wal
            node.storage.packed     : internal metadata metadata.lease node.storage.engine node.storage.format node.storage.producer node.task protocol wal wal.file
            node.storage.copy       : internal metadata metadata.lease node.storage.engine node.storage.format node.storage.packed node.storage.producer node.task protocol wal
            node.storage.write      : internal internal.wire metadata metadata.lease node.storage.copy node.storage.engine node.storage.format node.storage.packed node.storage.producer node.task protocol wal
            node.storage.read       : internal internal.store metadata metadata.lease node.storage.copy node.storage.engine node.storage.format node.storage.packed node.storage.producer node.storage.remote node.storage.write node.task protocol wal wal.file
            node.storage.keys       : metadata node.storage.engine node.storage.format node.storage.packed node.task wal
            node.storage            : internal metadata metadata.lease node.storage.copy node.storage.engine node.storage.format node.storage.keys node.storage.packed node.storage.producer node.storage.read node.storage.remote node.storage.write node.task protocol wal wal.health wal.stream
            node.peer               : client internal.wire metadata metadata.raft.transport node.task protocol report
            node.segment            : internal.wire metadata metadata.lease node.storage.* node.task protocol report wal
            node.segment.drain      : metadata metadata.lease node.peer node.segment node.storage.* node.task report
            node.segment.read       : internal internal.backup internal.wire metadata metadata.lease node.peer node.segment node.storage.* node.task protocol report
            node.segment.replica    : internal metadata metadata.lease node.peer node.segment node.storage.* node.task protocol report wal
            node.segment.scrub      : metadata metadata.lease node.segment node.segment.replica node.segment.tiering node.storage.* node.task protocol report wal
            node.segment.retention  : metadata metadata.lease node.peer node.segment node.segment.read node.storage.* node.task protocol report
            node.segment.compaction : metadata metadata.lease node.segment node.segment.read node.segment.replica node.segment.retention node.storage.* node.task protocol report
            node.segment.tiering    : internal internal.store metadata metadata.lease node.segment node.segment.compaction node.segment.replica node.segment.retention node.storage.* node.task protocol report
            node.routing.wait       : metadata node.peer node.task protocol report
            node.routing            : client internal internal.wire metadata metadata.lease node.peer node.routing.wait node.segment node.segment.read node.storage.* node.task protocol report
            node.operation.upgrade  : metadata node.segment node.task protocol report
            node.operation.access   : internal metadata node.security.access node.segment protocol
            node.operation.topic    : metadata node.operation.upgrade node.segment node.segment.replica node.segment.retention node.storage.* node.task protocol report
            node.operation.transaction.participant : metadata node.segment node.storage.* node.task protocol report
            node.operation.append   : internal.wire metadata metadata.lease node.operation.transaction.participant node.operation.upgrade node.peer node.routing node.routing.wait node.segment node.segment.read node.storage.* node.task protocol report
            node.operation.cursor   : internal.wire metadata node.operation.coordinator node.operation.plane node.operation.topic node.operation.upgrade node.routing node.segment node.segment.read node.segment.replica node.storage.* node.task protocol report
            node.operation.backup   : internal internal.backup metadata metadata.lease node.operation.append node.operation.cursor node.operation.upgrade node.peer node.segment node.segment.read node.segment.replica node.storage.* node.task protocol report
            node.operation.coordinator : metadata metadata.lease node.operation.append node.operation.topic node.routing node.segment node.segment.read node.storage.* node.task protocol report
            node.operation.kafkagroup : internal metadata node.operation.coordinator node.operation.transaction.participant node.operation.upgrade node.segment node.storage.* node.task protocol report
            node.operation.group    : client internal internal.wire metadata node.operation.append node.operation.coordinator node.operation.topic node.operation.transaction.participant node.routing node.segment node.segment.read node.storage.* node.task protocol report
            node.operation.plane    : client internal metadata node.operation.append node.operation.group node.operation.kafkagroup node.operation.topic node.routing node.segment node.segment.read node.storage.* node.task protocol report
            node.operation.transaction : client metadata node.operation.coordinator node.operation.plane node.operation.topic node.operation.transaction.participant node.routing node.segment node.storage.* node.task protocol report
            node.operation.routed   : client internal internal.wire metadata metadata.lease node.operation.append node.operation.coordinator node.operation.cursor node.operation.group node.operation.kafkagroup node.operation.plane node.operation.topic node.operation.transaction node.operation.transaction.participant node.operation.upgrade node.peer node.routing node.routing.wait node.segment node.segment.read node.segment.retention node.storage.* node.task protocol report
            node.observe            : client metadata metadata.raft node.segment.read protocol report wal
            node.observe.health     : client metadata metadata.raft node.observe node.operation.coordinator node.operation.cursor node.operation.group node.operation.plane node.operation.transaction node.routing node.segment.compaction node.segment.replica node.segment.retention node.segment.scrub node.storage.* node.task protocol report wal
            node.observe.status     : client internal metadata metadata.raft node.observe node.observe.health node.operation.group node.operation.kafkagroup node.operation.transaction node.peer node.security node.segment.compaction node.segment.read node.segment.replica node.segment.retention node.segment.scrub node.storage.* node.task protocol report wal
            node.observe.event      : client metadata metadata.raft node.observe protocol report wal
            node.observe.metrics    : client metadata metadata.raft node.observe.event node.observe.health node.observe.status node.operation.group node.operation.transaction node.security node.segment.compaction node.segment.scrub node.storage.* node.task protocol report wal
            node.observe.report     : client internal internal.report metadata metadata.raft node.observe node.observe.health node.observe.status node.storage.* node.task protocol report wal
            node.observe.page       : client metadata metadata.raft node.observe node.observe.event node.observe.health node.observe.metrics node.observe.report node.observe.status node.operation.coordinator node.operation.group node.operation.kafkagroup node.operation.plane node.operation.transaction node.operation.transaction.participant node.routing node.security.access node.segment node.segment.read node.storage.* node.task protocol report wal
            node.adapter.verb       : client internal internal.backup internal.wire metadata metadata.lease node.operation.append node.operation.backup node.operation.coordinator node.operation.cursor node.operation.group node.operation.kafkagroup node.operation.plane node.operation.routed node.operation.topic node.operation.transaction node.operation.transaction.participant node.operation.upgrade node.peer node.routing node.routing.wait node.segment node.segment.read node.segment.replica node.segment.retention node.segment.scrub node.segment.tiering node.storage.* node.task protocol report
            node.adapter.membership : internal.wire metadata metadata.lease metadata.raft node.adapter.verb node.operation.upgrade node.segment node.segment.drain node.segment.replica node.storage node.storage.format node.storage.read node.task protocol report
            node.adapter.console    : client internal metadata node.observe.* node.operation.plane node.operation.transaction.participant node.options node.routing node.security.access node.segment node.storage.* node.task protocol report
            node.adapter.tcp        : client internal internal.backup internal.wire metadata node.adapter.membership node.adapter.verb node.observe.* node.operation.access node.operation.append node.operation.plane node.operation.topic node.options node.peer node.routing node.security.access node.segment node.storage.* node.task protocol report
            node.adapter.spi        : metadata metadata.lease metadata.raft node.adapter.tcp node.observe.* node.operation.append node.operation.kafkagroup node.operation.plane node.operation.topic node.operation.transaction node.routing node.routing.wait node.security.access node.segment node.segment.read node.segment.retention node.storage.* node.task
            node.adapter.kafka.api  : internal metadata metadata.lease metadata.raft node.adapter.spi node.operation.coordinator node.operation.kafkagroup node.operation.plane node.operation.transaction node.security.access node.storage.* node.task protocol report
            node.adapter.kafka.data : client internal metadata node.adapter.kafka.api node.adapter.spi node.operation.append node.operation.group node.operation.plane node.operation.transaction node.operation.transaction.participant node.routing node.routing.wait node.security.access node.segment node.segment.read node.storage.* node.task protocol report
            node.adapter.kafka.group : client internal metadata node.adapter.kafka.api node.adapter.kafka.data node.adapter.spi node.operation.coordinator node.operation.group node.operation.kafkagroup node.operation.plane node.operation.topic node.operation.transaction node.routing node.routing.wait node.security.access node.segment node.storage.* node.task protocol report
            node.adapter.kafka.transaction : metadata node.adapter.kafka.api node.adapter.kafka.group node.operation.coordinator node.operation.transaction node.segment node.storage.* node.task protocol report
            node.adapter.kafka.admin : client metadata metadata.raft node.adapter.kafka.api node.adapter.kafka.group node.adapter.spi node.adapter.tcp node.operation.access node.operation.plane node.operation.topic node.operation.upgrade node.security.access node.segment node.segment.retention node.storage.* node.task protocol report
            node.adapter.kafka      : metadata metadata.lease node.adapter.kafka.admin node.adapter.kafka.api node.adapter.kafka.data node.adapter.kafka.group node.adapter.kafka.transaction node.adapter.spi node.adapter.tcp node.observe.* node.options node.security.access node.storage.* node.task
            node.assembly.data      : client metadata metadata.lease node.adapter.membership node.adapter.spi node.adapter.verb node.observe.health node.operation.append node.operation.backup node.operation.coordinator node.operation.cursor node.operation.group node.operation.kafkagroup node.operation.plane node.operation.routed node.operation.topic node.operation.transaction node.operation.transaction.participant node.peer node.routing node.routing.wait node.segment node.segment.compaction node.segment.drain node.segment.read node.segment.replica node.segment.retention node.segment.scrub node.segment.tiering node.storage.* node.task protocol report
            node.assembly           : internal internal.store metadata metadata.lease metadata.raft metadata.raft.classpath metadata.raft.lifecycle node node.adapter.console node.adapter.membership node.adapter.spi node.adapter.tcp node.adapter.verb node.assembly.data node.observe.* node.operation.cursor node.operation.group node.operation.kafkagroup node.operation.plane node.operation.transaction node.operation.upgrade node.options node.peer node.routing node.security node.security.access node.segment node.segment.compaction node.segment.replica node.segment.retention node.segment.scrub node.storage.* node.storage.directory node.task node.task.logging protocol report wal
            node                    : metadata metadata.raft metadata.raft.classpath node.options node.task.logging wal
            node.LocalCluster       : node.assembly node.options node.security
            node.NodeReadiness      : node.observe.*
            node.NodeMeters         : node.assembly node.observe.*
            node.WalrusNode         : client internal metadata metadata.raft metadata.raft.classpath node.adapter.tcp node.assembly node.observe.* node.storage.* node.task wal
            node.command.demo       : client metadata.raft protocol report
            node.command.doctor     : internal internal.store node.observe.* node.storage.* node.task wal
            node.command.store      : cli cli.command cli.connection cli.output client internal internal.backup internal.store metadata node.operation.backup node.segment.tiering node.storage.read node.storage.remote protocol report
            node.command            : cli cli.cluster cli.command internal metadata metadata.codec metadata.raft node node.adapter.spi node.command.demo node.command.doctor node.command.store node.observe.* node.options node.security node.security.access node.storage.* node.storage.directory node.task node.task.logging protocol report wal wal.thread wal.tool
            node.NodeMain           : cli node.assembly node.command node.task.logging
            node.junit              : client node
            """;

    private ModuleMap() {}

    static Map<String, Set<String>> dependencies() {
        var dependencies = new TreeMap<String, Set<String>>();
        MAP.lines()
                .filter(line -> !line.isBlank())
                .forEach(
                        line -> {
                            String[] columns = line.split(":", 2);
                            var allowed = new TreeSet<String>();
                            Arrays.stream(columns[1].trim().split("\\s+"))
                                    .filter(name -> !name.isEmpty())
                                    .forEach(name -> allowed.add("io.walrus." + name));
                            if (!columns[0].matches("(wal|metadata|text|protocol).*")) {
                                allowed.add("io.walrus.text");
                            }
                            dependencies.put("io.walrus." + columns[0].trim(), allowed);
                        });
        dependencies.replaceAll((name, allowed) -> expanded(allowed, dependencies.keySet()));
        return dependencies;
    }

    /** A name that ends in {@code .*} stands for that package and all below it. */
    private static Set<String> expanded(Set<String> allowed, Set<String> packages) {
        var all = new TreeSet<String>();
        for (String name : allowed) {
            if (name.endsWith(".*")) {
                packages.stream()
                        .filter(one -> (one + ".").startsWith(name.replace("*", "")))
                        .forEach(all::add);
            } else {
                all.add(name);
            }
        }
        return all;
    }
}
