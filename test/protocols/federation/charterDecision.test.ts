/** Deciding versions of the charter against corrupt leaders, absence, restarts, clocks and floods. */
import { describe, expect, test } from "vitest";
import type { Statement } from "#protocols/decision/index.ts";
import { signChangeRequest, signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import { type Charter, type CharterChain, charterHash, requestIdOf } from "#protocols/federation/index.ts";
import { checkProposal, leadersOf } from "#protocols/federation/version/proposal.ts";
import { decodeWriteAhead } from "#protocols/federation/writeAhead.ts";
import {
	expectNoContradiction,
	expectOneChain,
	type Node,
	Simulation,
	START,
	say,
	versionOf,
} from "./simulation.ts";

const five = ["a", "b", "c", "d", "e"];
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

const chainOf = (node: Node) => node.machine.chain as CharterChain;
const membersOf = (node: Node) =>
	chainOf(node)
		.head.members.map(({ organization }) => organization)
		.sort();

/** The first leader of the next version, and the others. */
function leaderAmong(nodes: readonly Node[]): [Node, Node[]] {
	const [first] = leadersOf(chainOf(nodes[0] as Node));
	const leader = nodes.find(({ key }) => key.peer === first) as Node;
	return [leader, nodes.filter((node) => node !== leader)];
}

/** Versions without the member that asks to leave, which needs nobody's approval: as many as it likes. */
function departures(net: Simulation, node: Node, count: number): Charter[] {
	const chain = chainOf(node);
	const joinedVersion = chain.head.members.find(({ peer }) => peer === node.key.peer)?.joinedVersion ?? 0;
	return Array.from({ length: count }, (_, i) => {
		const at = new Date(START + net.nowMs + i).toISOString();
		return chain.next(
			[signChangeRequest(node.key, chain.federationId, at, { kind: "leave", joinedVersion })],
			at,
		);
	});
}

/** Lets time pass until all know a version. */
function runUntil(net: Simulation, nodes: readonly Node[], version: number, limitMs: number): void {
	for (const endMs = net.nowMs + limitMs; net.nowMs < endMs; net.run(1_000))
		if (nodes.every((node) => versionOf(node) >= version)) return;
	expect(nodes.map(versionOf)).toEqual(nodes.map(() => version));
}

const vote = (charter: Charter, iteration = 0): Statement => ({
	kind: "vote",
	iteration,
	value: charterHash(charter),
});

describe("a corrupt member", () => {
	test.each([5, 7])(
		"that leads %i with two stories and falls silent holds nothing up, and is expelled",
		(count) => {
			const net = new Simulation("two stories");
			const nodes = net.found(["a", "b", "c", "d", "e", "f", "g"].slice(0, count));
			const [evil, honest] = leaderAmong(nodes);
			const [one, two] = departures(net, evil, 2) as [Charter, Charter];
			for (const [i, node] of honest.entries()) {
				const charter = i % 2 === 0 ? one : two;
				say(net, evil, [node], vote(charter), { charter, approvals: [] });
			}
			net.run(500);
			evil.online = false;
			const [a] = honest as [Node];
			net.do(a, a.machine.expel(evil.key.peer, "told two stories", net.nowMs));
			net.run(2 * MINUTE);
			for (const node of honest) {
				expect(membersOf(node)).not.toContain(evil.name);
				expectNoContradiction(node);
			}
			expectOneChain(honest);
			const fault = honest
				.flatMap(({ faults }) => faults)
				.find(({ code }) => code === "decision.equivocation");
			expect(fault).toMatchObject({ peer: evil.key.peer, proof: true });
		},
	);

	test("that pads its proposal with approvals cannot make others pass them on", () => {
		const net = new Simulation("padded");
		const [evil, honest] = leaderAmong(net.found(five));
		const [a, b] = honest as [Node, Node];
		const [charter] = departures(net, evil, 1) as [Charter];
		const padding = signVerdict(evil.key, chainOf(a).federationId, "ab".repeat(32), true);
		say(net, evil, [a], vote(charter), { charter, approvals: Array(100).fill(padding) });
		net.run(300);
		const request = {
			kind: "proposal_request",
			version: charter.version,
			hash: charterHash(charter),
		} as const;
		expect(a.machine.receive(b.key.peer, request, net.nowMs).send).toEqual([
			{ to: b.key.peer, message: { kind: "proposal", proposal: { charter, approvals: [] } } },
		]);
	});

	// Spec: CON-2
	test("that does not lead proposes in vain, as often as it likes", () => {
		const net = new Simulation("out of turn");
		const nodes = net.found(five);
		const [, others] = leaderAmong(nodes);
		const [evil, ...honest] = others as [Node, ...Node[]];
		const before = honest.map(({ writeAheads }) => writeAheads.length);
		for (const charter of departures(net, evil, 50)) {
			say(net, evil, honest, vote(charter), { charter, approvals: [] });
		}
		net.run(5 * MINUTE);
		expect(honest.map(versionOf)).toEqual(honest.map(() => 5));
		// Nothing of it is written down, and nobody loses patience over it.
		expect(honest.map(({ writeAheads }) => writeAheads.length)).toEqual(before);
	});

	test("cannot make members check thousands of signatures with one proposal", () => {
		const net = new Simulation("forged approvals");
		const nodes = net.found(five);
		const [a, b] = nodes as [Node, Node];
		const chain = chainOf(a);
		const at = new Date(START + net.nowMs).toISOString();
		const rules = { ...chain.head.rules, minimumCohort: 4 };
		const request = signChangeRequest(b.key, chain.federationId, at, { kind: "rules", rules });
		const charter = chain.next([request], at);
		const forged = (member: Node) => ({
			...signVerdict(member.key, chain.federationId, requestIdOf(request), true),
			signature: new Uint8Array(64),
		});
		let checked = 0;
		const verified = {
			hasRequest: () => false,
			hasVerdict: () => {
				checked++;
				return false;
			},
		};
		const refused = expect.objectContaining({ code: "federation.invalid_proposal" });
		const few = Array.from({ length: 3000 }, () => forged(b));
		expect(() => checkProposal(chain, { charter, approvals: few }, verified)).toThrow(refused);
		expect(checked).toBe(0);
		const many = Array.from({ length: 3000 }, (_, i) => forged(nodes[i % 5] as Node));
		expect(() => checkProposal(chain, { charter, approvals: many }, verified)).toThrow(refused);
		expect(checked).toBe(1);
	});
});

describe("absence", () => {
	test("three of four go on without the one whose disk is lost, also when it would lead", () => {
		const net = new Simulation("lost disk");
		const nodes = net.found(["a", "b", "c", "d"]);
		const [lost, rest] = leaderAmong(nodes);
		lost.online = false;
		const [a] = rest as [Node];
		net.do(a, a.machine.expel(lost.key.peer, "its disk is lost", net.nowMs));
		net.run(30_000);
		for (const node of rest) expect(membersOf(node)).toEqual(rest.map(({ name }) => name).sort());
	});

	test.each([1, 2, 3, 5, 8])(
		"three of four go on when the disk of the one that leads is lost after %i messages of a decision",
		(count) => {
			const net = new Simulation(`lost after ${count}`);
			const nodes = net.found(["a", "b", "c", "d"]);
			const [lost, rest] = leaderAmong(nodes);
			const [a] = rest as [Node];
			let said = 0;
			net.intercept = (from, _to, message) => {
				if (from !== lost.key.peer || message.kind !== "decision") return message;
				return ++said > count ? undefined : message;
			};
			const { rules } = chainOf(a).head;
			net.do(a, a.machine.changeRules({ ...rules, minimumCohort: 4 }, net.nowMs));
			for (let steps = 0; said < count && steps < 60_000; steps++) net.run(1);
			expect(said).toBeGreaterThanOrEqual(count);
			net.run(1_000);
			lost.online = false;
			net.do(a, a.machine.expel(lost.key.peer, "its disk is lost", net.nowMs));
			net.run(2 * MINUTE);
			for (const node of rest) {
				expect(membersOf(node)).toEqual(rest.map(({ name }) => name).sort());
				expect(chainOf(node).head.rules.minimumCohort).toBe(4);
				expectNoContradiction(node);
			}
			expectOneChain(rest);
		},
	);

	// Spec: MEM-8
	test.each(["x", "y", "z"])(
		"members that only ever meet in pairs, and restart before each time, decide (%s)",
		{ tags: "slow" },
		(seed) => {
			const net = new Simulation(`pairs ${seed}`);
			const nodes = net.found(five);
			const [away, rest] = leaderAmong(nodes);
			for (const node of nodes) node.online = false;
			const [a] = rest as [Node];
			net.start(a);
			net.do(a, a.machine.expel(away.key.peer, "never seen again", net.nowMs));
			a.online = false;
			let meetings = 0;
			for (; meetings < 500 && rest.some((node) => versionOf(node) < 6); meetings++) {
				const first = meetings % 4;
				const second = (first + 1 + (Math.floor(meetings / 4) % 3)) % 4;
				const pair = [rest[first], rest[second]] as [Node, Node];
				for (const node of pair) net.start(node);
				net.run(20_000);
				for (const node of pair) node.online = false;
				net.run(HOUR);
			}
			expect(rest.map(versionOf)).toEqual([6, 6, 6, 6]);
			for (const node of rest) expectNoContradiction(node);
		},
	);
});

describe("restarts", () => {
	const phases = ["request", "verdict", "vote", "notarization", "final", "decision"] as const;
	const phaseOf = (record: Uint8Array): (typeof phases)[number] | undefined => {
		const promise = decodeWriteAhead(record);
		if (promise.kind === "request" || promise.kind === "verdict") return promise.kind;
		if (promise.kind !== "decision") return undefined;
		const { kept } = promise;
		if ("statement" in kept) return kept.statement.kind === "skip" ? undefined : kept.statement.kind;
		return kept.certificate.statement.kind === "vote" ? "notarization" : "decision";
	};

	test.each(phases)("of everybody after the first %s change nothing", { tags: "slow" }, (phase) => {
		const net = new Simulation(`restart after ${phase}`);
		const nodes = net.found(five);
		const [a] = nodes as [Node];
		const known = nodes.map(({ writeAheads }) => writeAheads.length);
		const reached = () =>
			nodes.some(({ writeAheads }, i) =>
				writeAheads.slice(known[i]).some((record) => phaseOf(record) === phase),
			);
		const { rules } = chainOf(a).head;
		net.do(a, a.machine.changeRules({ ...rules, minimumCohort: 4 }, net.nowMs));
		for (let steps = 0; !reached() && steps < 10_000; steps++) net.run(1);
		expect(reached()).toBe(true);
		for (const node of nodes) node.online = false;
		for (const node of nodes) net.start(node);
		net.run(2 * MINUTE);
		expect(nodes.map(versionOf)).toEqual([6, 6, 6, 6, 6]);
		expectOneChain(nodes);
		for (const node of nodes) expectNoContradiction(node);
	});
});

describe("clocks", () => {
	test("that are days off, each another way, keep nobody from deciding", () => {
		const net = new Simulation("clocks");
		const nodes = net.found(five);
		for (const [i, node] of nodes.entries()) node.clockErrorMs = (i - 2) * 24 * HOUR;
		const [a, , , , e] = nodes as [Node, Node, Node, Node, Node];
		e.online = false;
		net.do(a, a.machine.expel(e.key.peer, "away", net.nowMs));
		runUntil(net, nodes.slice(0, 4), 6, HOUR);
		// The next version is no older, whatever the clock of its leader says.
		const { rules } = chainOf(a).head;
		net.do(a, a.machine.changeRules({ ...rules, minimumCohort: 4 }, net.nowMs));
		runUntil(net, nodes.slice(0, 4), 7, HOUR);
	});

	// A longer jump ahead expires the request.
	test.each([-365, 25])("that jump by %i days during a decision do not end patience for good", (days) => {
		const net = new Simulation("jump");
		const nodes = net.found(five);
		const [leader, rest] = leaderAmong(nodes);
		const [a] = rest as [Node];
		leader.online = false;
		net.do(a, a.machine.expel(leader.key.peer, "away", net.nowMs));
		net.run(2_000);
		for (const node of rest) node.clockErrorMs = days * 24 * HOUR;
		for (const node of rest.slice(0, 2)) net.start(node);
		runUntil(net, rest, 6, 5 * MINUTE);
	});

	// Spec: MEM-6
	test("a version dated far into the future is not accepted from a corrupt leader", () => {
		const net = new Simulation("future");
		const nodes = net.found(five);
		const [evil, honest] = leaderAmong(nodes);
		const chain = chainOf(evil);
		const joinedVersion = chain.head.members.find(({ peer }) => peer === evil.key.peer)?.joinedVersion ?? 0;
		const at = new Date(START + net.nowMs).toISOString();
		const leave = signChangeRequest(evil.key, chain.federationId, at, { kind: "leave", joinedVersion });
		const charter = chain.next([leave], "2130-01-01T00:00:00.000Z");
		say(net, evil, honest, vote(charter), { charter, approvals: [] });
		evil.online = false;
		net.run(2 * MINUTE);
		expect(honest.map(versionOf)).toEqual([5, 5, 5, 5]);
		const [a] = honest as [Node];
		net.do(a, a.machine.expel(evil.key.peer, "dated a version in 2130", net.nowMs));
		runUntil(net, honest, 6, HOUR);
		expect(Date.parse(chainOf(a).head.createdAt)).toBeLessThan(START + net.nowMs);
	});
});
