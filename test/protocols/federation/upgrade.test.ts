/** Federations whose charter was last changed before protocol 2, when versions were certified by votes of one phase. */
import { expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { ChangeRequest, Verdict } from "#protocols/federation/charter/changeRequest.ts";
import { signChangeRequest, signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import {
	type Charter,
	CharterChain,
	charterHash,
	charterHashText,
	issueTicket,
	requestIdOf,
	rulesSchema,
} from "#protocols/federation/index.ts";
import { leadersOf } from "#protocols/federation/version/proposal.ts";
import { decodeWriteAhead } from "#protocols/federation/writeAhead.ts";
import { playCase } from "../../adversary/harness/sweep.ts";
import { target } from "../../adversary/targets/membership.ts";
import { voted } from "./links.ts";
import {
	declarationOf,
	expectNoContradiction,
	expectOneChain,
	type Node,
	Simulation,
	START,
	say,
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

/** A vote as commit 03bc768 wrote it down. @param padding approvals that its check skipped */
function castEarlier(
	node: Node,
	members: readonly Node[],
	charter: Charter,
	padding: readonly Verdict[] = [],
): void {
	const chain = node.chain as CharterChain;
	const { certificate } = voted(chain, charter, [node.key]);
	if (certificate === null || !("votes" in certificate)) throw new Error("not a vote");
	const approvals = charter.changes.flatMap((request) =>
		members.map(({ key }) => signVerdict(key, chain.federationId, requestIdOf(request), true)),
	);
	approvals.push(...padding);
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

test("votes that make a certificate together are honoured, though nobody saw them all", () => {
	const net = new Simulation("scattered");
	const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
	const [first] = nodes as [Node];
	const charter = (first.chain as CharterChain).next([newRules(first, 4)], at);
	for (const node of nodes.slice(0, 4)) castEarlier(node, nodes, charter);
	for (const node of nodes) net.start(node);
	net.run(60_000);
	expect(nodes.map(versionOf)).toEqual([3, 3, 3, 3, 3]);
	const link = nodes[4]?.machine.chain?.links[2];
	expect(link?.certificate).toHaveProperty("votes");
	expect(charterHashText(link?.charter as Charter)).toBe(charterHashText(charter));
});

test("split votes are decided in the new way, for what most had voted for", () => {
	const net = new Simulation("split");
	const nodes = oldFederation(net, ["a", "b", "c", "d"]);
	const [a, b, c, d] = nodes as [Node, Node, Node, Node];
	const chain = a.chain as CharterChain;
	const [one, two] = [newRules(a, 3), newRules(b, 4)].map((request) => chain.next([request], at)) as [
		Charter,
		Charter,
	];
	castEarlier(a, nodes, one);
	for (const node of [b, c]) castEarlier(node, nodes, two);
	for (const node of [a, b, c]) net.start(node);
	net.run(5 * 60_000);
	expect([a, b, c].map(versionOf)).toEqual([3, 3, 3]);
	expect(charterHashText(a.machine.chain?.at(3) as Charter)).toBe(charterHashText(two));
	net.start(d);
	net.run(10_000);
	expectOneChain(nodes);
	for (const node of nodes) expectNoContradiction(node);
});

test("stored votes with a forged approval among the valid ones are honoured, and get no voter blamed", () => {
	const net = new Simulation("forged");
	const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
	const [first] = nodes as [Node];
	const chain = first.chain as CharterChain;
	const request = newRules(first, 4);
	const charter = chain.next([request], at);
	const approval = signVerdict(first.key, chain.federationId, requestIdOf(request), true);
	const forged = { ...approval, signature: new Uint8Array(64) };
	for (const node of nodes.slice(0, 2)) castEarlier(node, nodes, charter, [forged]);
	for (const node of nodes) net.start(node);
	net.run(60_000);
	expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
	expect(nodes.map(versionOf)).toEqual([3, 3, 3, 3, 3]);
	expect(charterHashText(first.machine.chain?.at(3) as Charter)).toBe(charterHashText(charter));
});

// Spec: VER-4
test("nobody votes against what most had voted for, whoever leads, as long as others may know a certificate", () => {
	const net = new Simulation("whoever leads");
	const nodes = oldFederation(net, ["a", "b", "c", "d", "e"]);
	const chain = (nodes[0] as Node).chain as CharterChain;
	const evil = nodes.find(({ key }) => key.peer === leadersOf(chain)[0]) as Node;
	const [away, ...honest] = nodes.filter((node) => node !== evil) as [Node, ...Node[]];
	const certified = chain.next([newRules(away, 4)], at);
	for (const node of [away, ...honest]) castEarlier(node, nodes, certified);
	// It takes part in whatever is not what the others had voted for.
	for (const node of honest) net.start(node);
	evil.online = true;
	const other = newRules(evil, 5);
	const charter = chain.next([other], at);
	const approvals = nodes.map(({ key }) => signVerdict(key, chain.federationId, requestIdOf(other), true));
	const value = charterHash(charter);
	say(net, evil, honest, { kind: "vote", iteration: 0, value }, { charter, approvals });
	net.run(20_000);
	expect(honest.map(versionOf)).toEqual([2, 2, 2]);
	const votes = honest.flatMap(({ writeAheads }) =>
		writeAheads.map(decodeWriteAhead).filter((promise) => promise.kind === "decision"),
	);
	expect(votes).toEqual([]);
	net.start(away);
	net.run(20_000);
	for (const node of [away, ...honest])
		expect(charterHashText(node.machine.chain?.at(3) as Charter)).toBe(charterHashText(certified));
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

test("an earlier vote without approvals gets no honest member blamed for passing it on", () => {
	const played = playCase(
		target,
		"two-earlier-votes/1/earlier_vote-rules:0:all:zero:vote.proposal.approvals",
	);
	expect(played.adversary.hasActed).toBe(true);
	expect(played.violations).toEqual([]);
});
