/** Real nodes on loopback whose connections to each other can be refused or silently dropped. */
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import type { Libp2pNetwork, NetworkOptions } from "#node/network/libp2p/index.ts";
import type { Network } from "#node/network/port.ts";
import { Connector } from "#node/outbound/connector.ts";
import { connected, startNode, TestMembership } from "./fixtures.ts";

type Rule = "pass" | "refuse" | "drop";

/** Sends every connection of one node through a local proxy, which applies the rule for its destination port. */
class Firewall extends Connector {
	readonly #rules = new Map<number, Rule>();
	readonly #sockets = new Map<Socket, number>();

	set(port: number, rule: Rule): void {
		this.#rules.set(port, rule);
		for (const [socket, to] of this.#sockets) if (to === port && rule === "refuse") socket.destroy();
	}

	override async connect(...[target, signal]: Parameters<Connector["connect"]>): Promise<Socket> {
		const rule = (): Rule => this.#rules.get(target.port) ?? "pass";
		const proxy = createServer((near) => {
			proxy.close();
			const far = connect(target.port, "127.0.0.1");
			for (const [from, to] of [
				[near, far],
				[far, near],
			] as const) {
				this.#sockets.set(from.setNoDelay(), target.port);
				from.on("error", () => {});
				from.on("data", (bytes) => rule() === "pass" && to.write(bytes));
				from.on("close", () => rule() === "drop" || to.destroy());
			}
			if (rule() === "refuse") near.destroy();
		}).unref();
		await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
		return await super.connect({ ...target, port: (proxy.address() as AddressInfo).port }, signal);
	}

	close(): void {
		for (const socket of this.#sockets.keys()) socket.destroy();
	}
}

export async function startFirewalled(
	names: readonly string[],
	optionsOf: (name: string) => Partial<NetworkOptions> = () => ({}),
) {
	const memberships = names.map(() => new TestMembership(names));
	const firewalls = names.map(() => new Firewall());
	onTestFinished(() => {
		for (const firewall of firewalls) firewall.close();
	});
	const members = await Promise.all(
		names.map((name, at) =>
			startNode(name, memberships[at]!, { connector: firewalls[at]!, ...optionsOf(name) }),
		),
	);
	for (const node of members) for (const other of members) node.learn(other.self, other.addresses());
	const others = (node: Network) => members.flatMap((other) => (other === node ? [] : other.self));
	await Promise.all(members.map((node) => connected(node, others(node))));

	const setOneWay = (from: Network, to: Network, rule: Rule): void => {
		const port = Number(/\/tcp\/(\d+)/.exec((to as Libp2pNetwork).addresses()[0]!)?.[1]);
		firewalls[members.indexOf(from as Libp2pNetwork)]!.set(port, rule);
	};
	const setBoth = (rule: Rule) => (one: Network, other: Network) => {
		setOneWay(one, other, rule);
		setOneWay(other, one, rule);
	};
	return { members, memberships, cut: setBoth("refuse"), drop: setBoth("drop"), repair: setBoth("pass") };
}
