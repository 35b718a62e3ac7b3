/** Federations whose charter was last changed before protocol 2, when versions were certified by votes of one phase. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { ChangeRequest } from "#protocols/federation/charter/changeRequest.ts";
import { signChangeRequest, signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import {
	type Charter,
	CharterChain,
	issueTicket,
	requestIdOf,
	rulesSchema,
} from "#protocols/federation/index.ts";
import { voted } from "./links.ts";
import {
	declarationOf,
	expectOneChain,
	type Node,
	Simulation,
	START,
	seededRandomForTests,
	versionOf,
} from "./simulation.ts";

const at = new Date(START).toISOString();

/** Members of version 2, which was certified by votes; none of them is started. */
function oldFederation(net: Simulation, names: readonly string[], assumedCorruptFraction = 0.2): Node[] {
	const nodes = names.map((name) => net.addNode(name));
	const [founder, ...others] = nodes as [Node, ...Node[]];
	const founded = CharterChain.found(founder.key, {
		federation: "demo",
		rules: rulesSchema.parse({ assumedCorruptFraction }),
		declaration: declarationOf(founder.name),
		createdAt: at,
	});
	const joins = others.map(({ key, name }) => {
		const content = {
			federation: "demo",
			federationId: founded.federationId,
			organization: name,
			expiresAt: "2030-02-01T00:00:00.000Z",
			addresses: ["/ip4/127.0.0.1/tcp/4001"],
		};
		const ticket = issueTicket(founder.key, content, seededRandomForTests(name));
		return signChangeRequest(key, founded.federationId, at, {
			kind: "join",
			ticket,
			declaration: declarationOf(name),
		});
	});
	const chain = founded.extend(voted(founded, founded.next(joins, at), [founder.key]));
	for (const node of nodes) {
		node.chain = chain;
		node.online = false;
	}
	return nodes;
}

function newRules(by: Node, minimumCohort: number): ChangeRequest {
	const chain = by.chain as CharterChain;
	const rules = { ...chain.head.rules, minimumCohort };
	return signChangeRequest(by.key, chain.federationId, at, { kind: "rules", rules });
}

/** A vote as commit 03bc768 wrote it down. */
function castEarlier(node: Node, members: readonly Node[], charter: Charter): void {
	const chain = node.chain as CharterChain;
	const { certificate } = voted(chain, charter, [node.key]);
	if (certificate === null || !("votes" in certificate)) throw new Error("not a vote");
	const approvals = charter.changes.flatMap((request) =>
		members.map(({ key }) => signVerdict(key, chain.federationId, requestIdOf(request), true)),
	);
	const { slot, value, votes } = certificate;
	const proposal = { charter, attempt: 0, proposer: node.key.peer, approvals, signature: new Uint8Array(64) };
	const ballot = { slot, value, ...votes[0] };
	node.writeAheads.push(encodeCanonical({ kind: "vote", ballot, proposal } as never));
	// A dead attempt's certificate may stand in the journal as well.
	node.writeAheads.push(encodeCanonical({ kind: "dead", certificate: { slot, ballots: [ballot] } } as never));
}

test("a federation from before goes on with decisions of the new kind", () => {
	const net = new Simulation("goes on");
	const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
	for (const node of nodes) net.start(node);
	const [a, , , , e] = nodes as [Node, Node, Node, Node, Node];
	net.do(a, a.machine.expel(e.key.peer, "inactive", net.nowMs));
	net.run(60_000);
	expect(nodes.map(versionOf)).toEqual([3, 3, 3, 3, 3]);
	expect(a.machine.chain?.links[2]?.certificate).toHaveProperty("statement.kind", "final");
	for (const node of nodes.slice(0, 4)) net.start(node);
	expectOneChain(nodes);
	expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
});

// Spec: VER-4
test("stored votes of one phase are read, and keep no version from being decided", () => {
	const net = new Simulation("scattered");
	const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
	const [first] = nodes as [Node];
	const chain = first.chain as CharterChain;
	for (const node of nodes.slice(0, 3)) castEarlier(node, nodes, chain.next([newRules(first, 4)], at));
	for (const node of nodes) net.start(node);
	net.do(first, first.machine.changeRules({ ...chain.head.rules, minimumCohort: 5 }, net.nowMs));
	net.run(60_000);

	expectOneChain(nodes);
	expect(nodes.map(({ machine }) => machine.chain?.head.rules.minimumCohort)).toEqual([5, 5, 5, 5, 5]);
});

test("who alone knew of an old certificate brings it, or follows what the others decided without it", () => {
	for (const isDecidedBefore of [false, true]) {
		const net = new Simulation("alone");
		const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
		const [alone, ...others] = nodes as [Node, ...Node[]];
		const chain = alone.chain as CharterChain;
		const charter = chain.next([newRules(alone, 5)], at);
		alone.chain = chain.extend(
			voted(
				chain,
				charter,
				nodes.map(({ key }) => key),
			),
		);
		for (const node of others) net.start(node);
		const [b] = others as [Node];
		if (isDecidedBefore) {
			net.do(b, b.machine.changeRules({ ...chain.head.rules, minimumCohort: 4 }, net.nowMs));
			net.run(60_000);
		}
		net.start(alone);
		net.run(60_000);
		expect(nodes.map(versionOf)).toEqual([3, 3, 3, 3, 3]);
		expectOneChain(nodes);
		expect(alone.machine.chain?.head.rules.minimumCohort).toBe(isDecidedBefore ? 4 : 5);
		expect(
			nodes.flatMap(({ faults, outputs }) => [...faults, ...outputs.filter(({ kind }) => kind === "fork")]),
		).toEqual([]);
		// Both go on from there.
		net.do(alone, alone.machine.changeRules({ ...chain.head.rules, minimumCohort: 3 }, net.nowMs));
		net.run(60_000);
		expect(nodes.map(versionOf)).toEqual([4, 4, 4, 4, 4]);
	}
});
