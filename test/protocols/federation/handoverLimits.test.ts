import { describe, expect, it } from "vitest";
import { certificateOf, signStatement } from "../../../protocols/decision/statements.ts";
import { handoverSlot } from "../../../protocols/federation/charter/succession.ts";
import { REQUEST_LIFETIME_MS } from "../../../protocols/federation/constants.ts";
import {
	type ChainLink,
	type ChangeRequest,
	charterHash,
	memberOf,
	requestIdOf,
	rulesSchema,
	signGrant,
} from "../../../protocols/federation/index.ts";
import { decodeWriteAhead } from "../../../protocols/federation/writeAhead.ts";
import { declarationOf, expectOneChain, type Node, Simulation, START, versionOf } from "./simulation.ts";

function federation(names: readonly string[], corruptFraction?: number) {
	const net = new Simulation(`handover of ${names.length}`);
	const nodes = net.found(names, corruptFraction);
	net.autoApprove = () => false;
	return { net, nodes };
}

/** Starts a successor from a backup with this chain. */
function restore(net: Simulation, former: Node, backup = former.chain!): Node {
	const node = net.addNode(`${former.name}'`);
	const { federationId, head, links, electorate } = backup;
	const { joinedVersion, organization } = memberOf(head, former.key.peer)!;
	const grant = signGrant(former.key, joinedVersion, { federationId, successor: node.key.peer });
	node.claim = {
		federationId,
		change: { kind: "succeed", grant, declaration: declarationOf(organization) },
		head: links.at(-1)!,
		peers: electorate.members.filter((peer) => peer !== former.key.peer),
	};
	net.start(node);
	net.run(10_000);
	return node;
}

function approve(net: Simulation, members: readonly Node[], requestId: string): void {
	for (const member of members) net.do(member, member.machine.approve(requestId, net.nowMs));
	net.run(60_000);
}

function restartLater(net: Simulation, nodes: readonly Node[], laterMs: number): void {
	for (const node of nodes) node.clockErrorMs = laterMs;
	for (const node of nodes) net.start(node);
	net.run(10_000);
}

/** The handover that one partner of two can sign by itself. */
function handedOver(by: Node, request: ChangeRequest, createdAt: string): ChainLink {
	const chain = by.chain!;
	const charter = chain.successor([request], createdAt);
	const statement = { kind: "final", iteration: 0, value: charterHash(charter) } as const;
	const { signature } = signStatement(by.key, handoverSlot(chain.federationId, charter.version), statement);
	const certificate = certificateOf(chain.electorate.members, statement, new Map([[by.key.peer, signature]]));
	return { charter, founding: null, certificate };
}

describe("a handover", () => {
	it("does not remove a running partner with a claim that it rejected and that expired a year ago", () => {
		const { net, nodes } = federation(["a", "b"]);
		const [a, b] = nodes as [Node, Node];
		// b tries out its backup, rejects the copy's claim, and throws the copy away.
		const copy = restore(net, b);
		const { request, requestId } = a.machine.pending()[0]!;
		net.do(b, b.machine.reject(requestId, net.nowMs));
		copy.online = false;

		const yearMs = 13 * REQUEST_LIFETIME_MS;
		restartLater(net, [a, b], yearMs);
		expect(b.machine.pending()).toEqual([]);
		net.do(a, a.machine.changeRules(rulesSchema.parse({ minimumCohort: 2 }), net.nowMs));
		net.run(1_000);
		approve(net, [b], a.machine.pending()[0]!.requestId);
		expect(versionOf(b)).toBe(3);

		const link = handedOver(a, request, new Date(START + yearMs + net.nowMs).toISOString());
		net.send(a.key.peer, b.key.peer, { kind: "chain", links: [link] });
		net.run(1_000);
		expect(b.outputs.filter(({ kind }) => kind === "left")).toEqual([]);
	});

	it("has the date that follows from the request", () => {
		const { net, nodes } = federation(["a", "b"]);
		const [a, b] = nodes as [Node, Node];
		b.online = false;
		restore(net, b);

		const link = handedOver(a, a.machine.pending()[0]!.request, "9999-01-01T00:00:00.000Z");
		expect(() => a.chain!.extend(link)).toThrow("not valid");
	});

	it("does not fork the charter while only one old node runs", () => {
		const { net, nodes } = federation(["a", "b"]);
		const [a, b] = nodes as [Node, Node];
		const backupOfB = b.chain!;
		a.online = false;
		const newA = restore(net, a);
		approve(net, [b], newA.machine.joining!);
		expect(versionOf(newA)).toBe(3);

		// b loses its disk for good. Its backup names the old a, whose machine has been repaired.
		b.online = false;
		net.start(a);
		const newB = restore(net, b, backupOfB);
		approve(net, [a], newB.machine.joining!);
		expectOneChain([newA, newB]);
	});

	it("completes among three honest members if the request expired between their consents", () => {
		const { net, nodes } = federation(["a", "b", "c"], 1 / 3);
		const [a, b, c] = nodes as [Node, Node, Node];
		c.online = false;
		const successor = restore(net, c);
		approve(net, [b], successor.machine.joining!);
		b.online = false;
		approve(net, [a], successor.machine.joining!);

		restartLater(net, [a, b, successor], REQUEST_LIFETIME_MS + 60_000);
		approve(net, [a, b], successor.machine.joining!);
		net.run(3_600_000);
		const consents = [a, b].flatMap(({ writeAheads }) =>
			writeAheads
				.map(decodeWriteAhead)
				.flatMap((one) => (one.kind === "consent" ? requestIdOf(one.request) : [])),
		);
		expect.soft(new Set(consents).size, "the requests that a and b are bound to").toBe(1);
		expect([a, b, successor].map(versionOf)).toEqual([4, 4, 4]);
	});
});
