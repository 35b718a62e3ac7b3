/** An amendment that was made under earlier rules must never revert a later one, and no request stays open. */
import { expect, test } from "vitest";
import { requestIdOf, signChangeRequest, signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import { CHARTER_PATIENCE_MS } from "#protocols/federation/constants.ts";
import { type CharterChain, charterHash, parseTicket } from "#protocols/federation/index.ts";
import { leadersOf } from "#protocols/federation/version/proposal.ts";
import { decodeWriteAhead } from "#protocols/federation/writeAhead.ts";
import { declarationOf, keyFor, type Node, Simulation, START, say } from "./simulation.ts";

const DAY_MS = 86_400_000;
const chainOf = (node: Node) => node.machine.chain as CharterChain;

function federation(seed: string) {
	const net = new Simulation(seed);
	const nodes = net.found(["a", "b", "c"]) as [Node, Node, Node];
	net.autoApprove = () => false;
	const propose = (by: Node, changes: object) => {
		net.do(by, by.machine.changeRules({ ...chainOf(by).head.rules, ...changes }, net.nowMs));
		return by.machine.pending().find(({ request }) => request.author === by.key.peer)!.request;
	};
	const approve = (by: Node, request: ReturnType<typeof propose>) =>
		net.do(by, by.machine.approve(requestIdOf(request), net.nowMs));
	return { net, nodes, propose, approve };
}

// Spec: MEM-6
test.each([0, 3_600_000])(
	"an open amendment lapses for good, if its author's clock is %i ms ahead",
	(aheadMs) => {
		const { net, nodes, propose, approve } = federation("lapse");
		const [a, b, c] = nodes;
		b.clockErrorMs = aheadMs;
		const outdated = propose(b, { minimumSurvivorFraction: 0.9 });
		b.clockErrorMs = 0;
		const first = propose(a, { minimumCohort: 2 });
		net.run(1_000);
		approve(c, first);
		net.run(10_000);
		expect(nodes.flatMap(({ machine }) => machine.pending())).toEqual([]);
		net.start(c);
		net.send(b.key.peer, c.key.peer, { kind: "request", request: outdated });
		net.run(1_000);
		expect(c.machine.pending()).toEqual([]);
		expect(chainOf(c).head.rules).toMatchObject({ minimumCohort: 2, minimumSurvivorFraction: 0.8 });
		expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
	},
);

// Spec: MEM-6
test("of two amendments that are approved together, one takes effect", () => {
	const { net, nodes, propose, approve } = federation("two");
	const [a, b, c] = nodes;
	const requests = [propose(a, { minimumCohort: 2 }), propose(b, { minimumSurvivorFraction: 0.9 })];
	net.run(1_000);
	for (const request of requests) approve(c, request);
	net.run(20_000);
	expect(chainOf(c).head).toMatchObject({ version: 4, changes: [expect.anything()] });
	expect(c.machine.pending()).toEqual([]);
});

test("an amendment survives a restart and a new member, and an author whose clock is behind can follow it", () => {
	const { net, nodes, propose, approve } = federation("survives");
	const [a, b, c] = nodes;
	const request = propose(a, { minimumCohort: 2 });
	net.autoApprove = (_, { change }) => change.kind === "join";
	const d = net.addNode("d");
	net.start(d);
	net.join(d, net.invite(a, "d"));
	net.run(10_000);
	net.start(c);
	for (const node of [b, c]) approve(node, request);
	net.run(10_000);
	expect(chainOf(d).head.rules.minimumCohort).toBe(2);
	b.clockErrorMs = -3_600_000;
	propose(b, { minimumCohort: 4 });
	net.run(1_000);
	expect(c.machine.pending()).toHaveLength(1);
});

test.each([
	["votes for a current amendment", 1, true],
	["does not vote for an outdated amendment, although a quorum approved it", 0, false],
])("a member %s", (_, laterMs, votes) => {
	const { net, nodes, propose, approve } = federation("leader");
	const first = propose(nodes[0], { minimumCohort: 2 });
	net.run(1_000);
	approve(nodes[1], first);
	net.run(10_000);
	const chain = chainOf(nodes[0]);
	const leader = nodes.find(({ key }) => key.peer === leadersOf(chain)[0])!;
	const voter = nodes.find((node) => node !== leader)!;
	const at = new Date(Date.parse(chain.head.createdAt) + laterMs).toISOString();
	const change = { kind: "rules", rules: chain.at(1)!.rules } as const;
	const request = signChangeRequest(leader.key, chain.federationId, at, change);
	const charter = chain.next([request], new Date(START + net.nowMs).toISOString());
	const approvals = nodes.map(({ key }) => signVerdict(key, chain.federationId, requestIdOf(request), true));
	say(
		net,
		leader,
		[voter],
		{ kind: "vote", iteration: 0, value: charterHash(charter) },
		{ charter, approvals },
	);
	// A refused proposal must not start the timeouts either: they would double forever, and delay the next change.
	net.run(votes ? 1_000 : 2 * CHARTER_PATIENCE_MS);
	const records = voter.writeAheads.map(decodeWriteAhead);
	expect(records.some((one) => one.kind === "decision" && one.version === charter.version)).toBe(votes);
	expect(voter.faults).toEqual([]);
});

test("a rejected amendment can be approved within 30 days", () => {
	const { net, nodes, propose, approve } = federation("in time");
	const [a, b] = nodes;
	const request = propose(a, { minimumCohort: 2 });
	net.run(1_000);
	net.do(b, b.machine.reject(requestIdOf(request), net.nowMs));

	for (const node of nodes) node.clockErrorMs = 29 * DAY_MS;
	net.run(10_000);
	approve(b, request);
	net.run(10_000);
	expect(chainOf(a).head.rules.minimumCohort).toBe(2);
});

// Spec: MEM-7
test("amendments and expulsions expire for good after 30 days", () => {
	const { net, nodes, propose, approve } = federation("expired");
	const [a, b, c] = nodes;
	const request = propose(a, { minimumCohort: 2 });
	net.do(a, a.machine.expel(c.key.peer, "away", net.nowMs));
	net.run(1_000);
	expect(b.machine.pending()).toHaveLength(2);

	for (const node of [b, c]) node.clockErrorMs = 31 * DAY_MS;
	net.start(c);
	// Its author keeps offering it.
	net.run(60_000);
	expect([b, c].flatMap(({ machine }) => machine.pending())).toEqual([]);
	expect(() => approve(b, request)).toThrow("No request");
	expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
});

// Spec: MEM-7
test.each([
	[6, 1],
	[8, 0],
])("of a request dated %i days ahead, a member stores %i", (days, stored) => {
	const { net, nodes, propose } = federation("postdated");
	nodes[0].clockErrorMs = days * DAY_MS;
	propose(nodes[0], { minimumCohort: 2 });
	net.run(10_000);
	expect(nodes[1].machine.pending()).toHaveLength(stored);
});

// Spec: MEM-6
test.each([
	["rules", 29, true],
	["rules", 31, false],
	["join", 29, true],
	["join", 31, false],
] as const)("a backdated version with a request (%s) of %i days ago gets a vote: %s", (kind, days, votes) => {
	const { net, nodes } = federation("backdated");
	const chain = chainOf(nodes[0]);
	const leader = nodes.find(({ key }) => key.peer === leadersOf(chain)[0])!;
	const voter = nodes.find((node) => node !== leader)!;
	const at = chain.head.createdAt;
	const ticket = parseTicket(net.invite(leader, "d", 30 * DAY_MS));
	const request =
		kind === "join"
			? signChangeRequest(keyFor("d"), chain.federationId, at, {
					kind,
					ticket,
					declaration: declarationOf("d"),
				})
			: signChangeRequest(leader.key, chain.federationId, at, { kind, rules: chain.head.rules });
	const charter = chain.next([request], at);
	const approvals = nodes.map(({ key }) => signVerdict(key, chain.federationId, requestIdOf(request), true));

	voter.clockErrorMs = days * DAY_MS;
	const vote = { kind: "vote", iteration: 0, value: charterHash(charter) } as const;
	say(net, leader, [voter], vote, { charter, approvals });
	net.run(1_000);
	const records = voter.writeAheads.map(decodeWriteAhead);
	expect(records.some((one) => one.kind === "decision" && one.version === charter.version)).toBe(votes);
	expect(voter.faults).toEqual([]);
});

test("a member remembers its answer to a decided request, and can still approve it", () => {
	const { net, nodes, propose, approve } = federation("answers");
	const [a, b, c] = nodes;
	const request = propose(a, { minimumCohort: 2 });
	const id = requestIdOf(request);
	net.run(1_000);
	net.do(c, c.machine.reject(id, net.nowMs));
	approve(b, request);
	net.run(10_000);
	for (const node of nodes) net.start(node);
	expect(nodes.map(({ machine }) => machine.answerTo(id))).toEqual([true, true, false]);

	approve(c, request);
	net.do(c, c.machine.reject(id, net.nowMs));
	net.start(c);
	expect(c.machine.answerTo(id)).toBe(true);
});
