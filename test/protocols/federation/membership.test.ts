import { expect, test } from "vitest";
import { requestIdOf, signChangeRequest, signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import { CharterChain, type ForkProof, memberOf, parseTicket } from "#protocols/federation/index.ts";
import { encodeWriteAhead } from "#protocols/federation/writeAhead.ts";
import { decided } from "./links.ts";
import {
	declarationOf,
	expectNoContradiction,
	expectOneChain,
	keyFor,
	type Node,
	Simulation,
	START,
	versionOf,
} from "./simulation.ts";

const names = (nodes: readonly Node[]) =>
	nodes.map(({ machine }) =>
		(machine.chain?.head.members ?? []).map(({ organization }) => organization).sort(),
	);
const outputs = (node: Node, kind: string) => node.outputs.filter((output) => output.kind === kind);
const five = ["a", "b", "c", "d", "e"];

test("joins with everybody online: all end with the same chain and nobody is blamed", () => {
	const net = new Simulation("join");
	const nodes = net.found(five);
	net.run(60_000);
	expect(names(nodes)).toEqual(nodes.map(() => five));
	expect(nodes.map(versionOf)).toEqual([5, 5, 5, 5, 5]);
	expect(outputs(nodes[4] as Node, "joined")).toHaveLength(1);
	expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
	expectOneChain(nodes);
});

test("a candidate hears of its admission from the first link, without asking again", () => {
	const net = new Simulation("greeted");
	const [founder] = net.found(["a"]) as [Node];
	const candidate = net.addNode("b");
	net.start(candidate);
	net.join(candidate, net.invite(founder, "b"));
	net.intercept = (_from, _to, message) => (message.kind === "request" ? undefined : message);
	net.run(2000);
	expect([founder, candidate].map(versionOf)).toEqual([2, 0]);
	net.do(founder, founder.machine.linked(candidate.key.peer, true, net.nowMs));
	net.run(1000);
	expect(versionOf(candidate)).toBe(2);
});

// Spec: MEM-8
test("a join waits for members that come online one after another, never a quorum at once", () => {
	const net = new Simulation("offline");
	const nodes = net.found(five);
	const [a] = nodes as [Node];
	const ticket = net.invite(a, "f", 30 * 24 * 3_600_000);
	const candidate = net.addNode("f");
	net.start(candidate);
	for (const node of nodes.slice(1)) node.online = false;
	net.join(candidate, ticket);
	net.run(60_000);
	expect(versionOf(a)).toBe(5);
	// Pairs only: a with one other, then another pair, so that messages travel by being stored.
	const order = [1, 2, 3, 4, 1, 2, 3, 4, 1, 2, 3, 4];
	for (const other of order) {
		const node = nodes[other] as Node;
		net.start(node);
		net.run(60_000);
		node.online = false;
	}
	expect(versionOf(a)).toBe(6);
	net.run(60_000);
	expect(candidate.machine.chain?.head.version).toBe(6);
	for (const node of nodes.slice(1)) net.start(node);
	net.run(120_000);
	expect(names([...net.nodes.values()])).toEqual([...net.nodes].map(() => [...five, "f"]));
	expectOneChain([...net.nodes.values()]);
});

test("a person's approval is enough where the policy says nothing, and rejections are seen", () => {
	const net = new Simulation("person");
	const nodes = net.found(five);
	net.autoApprove = () => false;
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(nodes[0] as Node, "f"));
	net.run(30_000);
	const [pending] = (nodes[3] as Node).machine.pending();
	expect(pending).toMatchObject({ approvals: [], approvalsNeeded: 4 });
	const requestId = pending?.requestId as string;
	const [a, b, c, d, e] = nodes as [Node, Node, Node, Node, Node];
	for (const node of [a, b, c]) net.do(node, node.machine.approve(requestId, net.nowMs));
	net.do(e, e.machine.reject(requestId, net.nowMs));
	net.run(30_000);
	expect(versionOf(a)).toBe(5);
	expect(d.machine.pending()[0]).toMatchObject({ rejections: [e.key.peer] });
	expect(d.machine.pending()[0]?.approvals).toHaveLength(3);
	net.do(d, d.machine.approve(requestId, net.nowMs));
	net.run(30_000);
	expect(candidate.machine.chain?.head.version).toBe(6);
	// A decided request can still be approved, because the key's resharing may wait for that.
	net.do(e, e.machine.approve(requestId, net.nowMs));
	expect(e.machine.answerTo(requestId)).toBe(true);
	expect(() => a.machine.approve("0".repeat(requestId.length), net.nowMs)).toThrow(
		expect.objectContaining({ code: "federation.unknown_request" }),
	);
});

test("concurrent joins all succeed", () => {
	const net = new Simulation("concurrent");
	const nodes = net.found(five);
	const candidates = ["f", "g", "h"].map((name, i) => {
		const node = net.addNode(name);
		net.start(node);
		net.join(node, net.invite(nodes[i] as Node, name));
		return node;
	});
	net.run(180_000);
	for (const candidate of candidates) expect(outputs(candidate, "joined")).toHaveLength(1);
	expect(names([...net.nodes.values()])).toEqual([...net.nodes].map(() => [...five, "f", "g", "h"]));
	expectOneChain([...net.nodes.values()]);
});

test("a founder admits all that asked at the same time in one version, at once", () => {
	const net = new Simulation("at once");
	const [founder] = net.found(["a"]) as [Node];
	const candidates = ["b", "c", "d", "e"].map((name) => {
		const node = net.addNode(name);
		net.start(node);
		net.join(node, net.invite(founder, name));
		return node;
	});
	net.run(3_000);
	expect(candidates.map(versionOf)).toEqual([2, 2, 2, 2]);
	expect(names(candidates)).toEqual(candidates.map(() => five));
});

test("whom people approve one after another goes into one version, with what else was approved", () => {
	const net = new Simulation("one version");
	const nodes = net.found(five);
	net.autoApprove = () => false;
	const candidates = ["f", "g", "h", "i"].map((name, i) => {
		const node = net.addNode(name);
		net.start(node);
		net.join(node, net.invite(nodes[i] as Node, name));
		return node;
	});
	net.run(30_000);
	const [a, b, c, d, e] = nodes as [Node, Node, Node, Node, Node];
	net.do(a, a.machine.expel(e.key.peer, "inactive", net.nowMs));
	net.run(1_000);
	for (const { requestId } of a.machine.pending())
		for (const node of [a, b, c, d]) {
			net.do(node, node.machine.approve(requestId, net.nowMs));
			net.run(50);
		}
	net.run(4_000);
	const members = [a, b, c, d, ...candidates];
	expect(members.map(versionOf)).toEqual(members.map(() => 6));
	expect(names(members)).toEqual(members.map(() => ["a", "b", "c", "d", "f", "g", "h", "i"]));
});

test("two nodes with one ticket: one joins, the other is told why not", () => {
	const net = new Simulation("replay");
	const nodes = net.found(["a", "b", "c"]);
	const ticket = net.invite(nodes[0] as Node, "f");
	const [first, second] = ["f", "thief"].map((name) => net.addNode(name)) as [Node, Node];
	net.start(first);
	net.join(first, ticket);
	net.run(60_000);
	expect(outputs(first, "joined")).toHaveLength(1);
	Object.assign(second, { name: "f" });
	net.start(second);
	net.join(second, ticket);
	net.run(60_000);
	expect(second.machine.chain).toBeUndefined();
	expect(outputs(second, "refused")[0]).toMatchObject({ code: "federation.ticket_used" });
	expect(versionOf(first)).toBe(4);
});

// Spec: MEM-7
test("one ticket opens no more than a few requests, however many keys its holder makes", () => {
	const net = new Simulation("many keys");
	const nodes = net.found(["a", "b", "c"]);
	net.autoApprove = () => false;
	const ticket = net.invite(nodes[0] as Node, "f");
	for (let i = 0; i < 12; i++) {
		const candidate = net.addNode(`key ${i}`);
		Object.assign(candidate, { name: "f" });
		net.start(candidate);
		net.join(candidate, ticket);
	}
	net.run(60_000);
	for (const node of nodes) expect(node.machine.pending()).toHaveLength(4);
});

// Spec: MEM-3
test("an expired ticket is refused on both sides", () => {
	const net = new Simulation("expired");
	const nodes = net.found(["a", "b", "c"]);
	const ticket = net.invite(nodes[0] as Node, "f", 1_000);
	const candidate = net.addNode("f");
	net.start(candidate);
	net.run(2_000);
	expect(() => net.join(candidate, ticket)).toThrow(
		expect.objectContaining({ code: "federation.ticket_expired" }),
	);
	// A candidate whose clock is late asks all the same.
	candidate.clockErrorMs = -3_600_000;
	net.join(candidate, ticket);
	net.run(30_000);
	expect(outputs(candidate, "refused")[0]).toMatchObject({ code: "federation.ticket_expired" });
	expect(candidate.machine.chain).toBeUndefined();
});

// Spec: MEM-7
test("a request that runs out of its ticket's time before a quorum approves is dropped", () => {
	const net = new Simulation("runs out");
	const nodes = net.found(["a", "b", "c"]);
	net.autoApprove = () => false;
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(nodes[0] as Node, "f", 60_000));
	net.run(30_000);
	expect((nodes[1] as Node).machine.pending()).toHaveLength(1);
	net.run(60_000);
	expect((nodes[1] as Node).machine.pending()).toHaveLength(0);
	expect((nodes[1] as Node).outputs.at(-1)).toEqual({ kind: "pending", requests: [] });
});

test("a stranger learns nothing", () => {
	const net = new Simulation("stranger");
	const nodes = net.found(["a", "b", "c"]);
	const stranger = net.addNode("stranger");
	stranger.online = true;
	const heard: string[] = [];
	net.intercept = (_, to, message) => {
		if (to === stranger.key.peer) heard.push(message.kind);
		return message;
	};
	net.start(stranger);
	for (const { key } of nodes.slice(0, 3)) {
		net.send(stranger.key.peer, key.peer, { kind: "chain_request", fromVersion: 1 });
		net.send(stranger.key.peer, key.peer, {
			kind: "status",
			version: 0,
			charter: new Uint8Array(32),
			requests: [],
			asks: true,
		});
		net.send(stranger.key.peer, key.peer, {
			kind: "chain",
			links: [...((nodes[0] as Node).machine.chain?.links ?? [])],
		});
	}
	net.run(60_000);
	expect(heard).toEqual([]);
	expect(() => stranger.machine.invite({ organization: "x", expiresInMs: 1, addresses: [] }, 0)).toThrow(
		expect.objectContaining({ code: "federation.not_member" }),
	);
});

// Spec: MEM-5
test("leaving needs nobody's approval; the one that left is told, and is no member for anybody", () => {
	const net = new Simulation("leave");
	const nodes = net.found(five);
	net.autoApprove = () => false;
	const leaver = nodes[2] as Node;
	net.do(leaver, leaver.machine.leave(net.nowMs));
	net.run(60_000);
	expect(outputs(leaver, "left")).toEqual([{ kind: "left", version: 6, expelledFor: undefined }]);
	for (const node of nodes)
		expect(memberOf(node.machine.chain?.head as never, leaver.key.peer)).toBeUndefined();
	expect(() => leaver.machine.leave(net.nowMs)).toThrow(
		expect.objectContaining({ code: "federation.not_member" }),
	);
	expectOneChain(nodes);
});

// Spec: MEM-3
test("the last member cannot leave", () => {
	const net = new Simulation("last");
	const [founder] = net.found(["a"]) as [Node];
	expect(() => founder.machine.leave(net.nowMs)).toThrow(
		expect.objectContaining({ code: "federation.invalid_change" }),
	);
});

// Spec: MEM-5
test("expelling needs a quorum, not the one expelled, who learns of it when it comes back", () => {
	const net = new Simulation("expel");
	const nodes = net.found(five);
	const [a, , , , e] = nodes as [Node, Node, Node, Node, Node];
	e.online = false;
	net.do(a, a.machine.expel(e.key.peer, "lost its key", net.nowMs));
	net.run(60_000);
	expect(names(nodes.slice(0, 4))).toEqual(nodes.slice(0, 4).map(() => ["a", "b", "c", "d"]));
	net.start(e);
	net.run(60_000);
	expect(outputs(e, "left")).toEqual([{ kind: "left", version: 6, expelledFor: "lost its key" }]);
	expect(() => a.machine.expel(e.key.peer, "again", net.nowMs)).toThrow(
		expect.objectContaining({ code: "federation.member_not_found" }),
	);
});

// Spec: ENC-2
test("a request that members could not read is refused before it is stored", () => {
	const net = new Simulation("reason");
	const [a, b] = net.found(["a", "b", "c"]) as [Node, Node];
	const expel = (reason: string) => a.machine.expel(b.key.peer, reason, net.nowMs);

	for (const reason of ["x".repeat(129), "two\nlines", "untrimmed "])
		expect(() => expel(reason)).toThrow(expect.objectContaining({ code: "federation.invalid_change" }));
	net.do(a, expel("x".repeat(128)));
	net.run(60_000);
	expect(names([a])).toEqual([["a", "c"]]);
});

// Spec: DUR-6
test("a node starts although an earlier release stored such a request", () => {
	const net = new Simulation("stored reason");
	const [a, b] = net.found(["a", "b"]) as [Node, Node];
	const { federationId, head } = a.machine.chain as NonNullable<Node["chain"]>;
	const change = { kind: "expel", peer: b.key.peer, joinedVersion: 2, reason: "x".repeat(129) } as const;
	const request = signChangeRequest(a.key, federationId, head.createdAt, change);
	const verdict = signVerdict(a.key, federationId, requestIdOf(request), true);
	net.do(a, {
		persist: [encodeWriteAhead({ kind: "request", request }), encodeWriteAhead({ kind: "verdict", verdict })],
	});

	net.start(a);
	net.run(10_000);
	expect(names([a])).toEqual([["a", "b"]]);
});

// Spec: MEM-5
test("rules change by quorum only", () => {
	const net = new Simulation("rules");
	const nodes = net.found(five);
	const [a, b, c, d] = nodes as [Node, Node, Node, Node];
	net.autoApprove = () => false;
	const rules = structuredClone((a.machine.chain as NonNullable<Node["chain"]>).head.rules);
	rules.privacyFloor.maximumEpsilon = 2;
	net.do(a, a.machine.changeRules(rules, net.nowMs));
	net.run(30_000);
	expect(versionOf(b)).toBe(5);
	for (const node of [b, c, d]) {
		net.do(node, node.machine.approve(node.machine.pending()[0]?.requestId as string, net.nowMs));
	}
	net.run(30_000);
	for (const node of nodes) expect(node.machine.chain?.head.rules.privacyFloor.maximumEpsilon).toBe(2);
});

// Spec: SIG-3
test("a forged approval and a forged statement are refused and their bringer is named", () => {
	const net = new Simulation("forged");
	const nodes = net.found(["a", "b", "c"]);
	const [a, b, c] = nodes as [Node, Node, Node];
	net.autoApprove = () => false;
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(a, "f"));
	net.run(30_000);
	const requestId = a.machine.pending()[0]?.requestId as string;
	const { federationId } = a.machine.chain as NonNullable<Node["chain"]>;
	const signature = new Uint8Array(64);
	const verdict = { federationId, requestId, member: c.key.peer, approve: true, signature };
	net.send(b.key.peer, a.key.peer, { kind: "verdict", verdict });
	const statement = { kind: "skip", iteration: 0 } as const;
	const message = {
		iteration: 0,
		asks: false,
		statements: [{ by: c.key.peer, statement, signature }],
		certificates: [],
	};
	net.send(b.key.peer, a.key.peer, { kind: "decision", version: versionOf(a) + 1, message });
	net.run(1_000);
	expect(a.machine.pending()[0]?.approvals).toEqual([]);
	expect(a.faults.map(({ peer, code }) => [peer, code])).toEqual(
		expect.arrayContaining([
			[b.key.peer, "federation.bad_signature"],
			[b.key.peer, "decision.bad_statement"],
		]),
	);
});

// Spec: MEM-5
test("a proposal without its approvals is refused and its proposer named", () => {
	const net = new Simulation("unapproved");
	const nodes = net.found(["a", "b", "c", "d"]);
	const candidate = net.addNode("f");
	net.start(candidate);
	net.intercept = (_from, _to, message) =>
		"proposal" in message && message.proposal !== undefined
			? { ...message, proposal: { ...message.proposal, approvals: [] } }
			: message;
	net.join(candidate, net.invite(nodes[0] as Node, "f"));
	net.run(5_000);
	const codes = nodes.flatMap(({ faults }) => faults.map(({ code }) => code));
	expect(codes).toContain("federation.invalid_proposal");
	expect(candidate.machine.chain).toBeUndefined();
});

// Spec: DUR-2
test("restarts at any moment, with messages lost, never make a member vote twice, and the join completes", () => {
	for (let seed = 0; seed < 3; seed++) {
		const net = new Simulation(`restart ${seed}`);
		const nodes = net.found(["a", "b", "c", "d"]);
		net.loss = 0.2;
		const candidate = net.addNode("f");
		net.start(candidate);
		net.join(candidate, net.invite(nodes[0] as Node, "f"));
		for (let i = 0; i < 30; i++) {
			net.run(700);
			net.start(nodes[(i + seed) % 4] as Node);
		}
		net.run(240_000);
		const everybody = [...net.nodes.values()];
		expect(everybody.map(versionOf)).toEqual([5, 5, 5, 5, 5]);
		expectOneChain(everybody);
		for (const node of everybody) {
			expectNoContradiction(node);
			expect(node.faults).toEqual([]);
		}
	}
});

// Spec: DUR-3
test("all nodes killed at once: what was asked and approved survives", () => {
	const net = new Simulation("all");
	const nodes = net.found(["a", "b", "c"]);
	net.autoApprove = () => false;
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(nodes[0] as Node, "f"));
	net.run(30_000);
	const [a, b, c] = nodes as [Node, Node, Node];
	const requestId = a.machine.pending()[0]?.requestId as string;
	net.do(a, a.machine.approve(requestId, net.nowMs));
	for (const node of net.nodes.values()) node.online = false;
	for (const node of net.nodes.values()) net.start(node);
	net.run(30_000);
	expect(c.machine.pending()[0]?.approvals).toEqual([a.key.peer]);
	net.do(b, b.machine.approve(requestId, net.nowMs));
	net.run(60_000);
	expect(candidate.machine.chain?.head.version).toBe(4);
});

test("many changes under loss and absence: one chain, everybody on it in the end", () => {
	for (let seed = 0; seed < 2; seed++) {
		const net = new Simulation(`churn ${seed}`);
		const nodes = net.found(five);
		net.loss = 0.3;
		for (const [i, name] of ["f", "g"].entries()) {
			const node = net.addNode(name);
			net.start(node);
			net.join(node, net.invite(nodes[i] as Node, name));
		}
		const [, , c, d, e] = nodes as [Node, Node, Node, Node, Node];
		d.online = false;
		net.do(c, c.machine.leave(net.nowMs));
		net.run(120_000);
		net.start(d);
		net.do(d, d.machine.expel(e.key.peer, "inactive", net.nowMs));
		net.run(400_000);
		const members = [...net.nodes.values()].filter(({ name }) => !["c", "e"].includes(name));
		expect(names(members)).toEqual(members.map(() => ["a", "b", "d", "f", "g"]));
		expectOneChain([...net.nodes.values()]);
		expect([...net.nodes.values()].flatMap(({ faults }) => faults)).toEqual([]);
	}
});

// Spec: MEM-4
test("a second certified version at one height raises the alarm and names who signed both", () => {
	const net = new Simulation("fork");
	const nodes = net.found(["a", "b", "c"]);
	const [a, b] = nodes as [Node, Node];
	const chain = a.machine.chain as NonNullable<Node["chain"]>;
	// More than f members sign another version 3.
	const parent = CharterChain.verify(chain.links.slice(0, 2));
	const request = signChangeRequest(b.key, chain.federationId, chain.head.createdAt, {
		kind: "rules",
		rules: { ...chain.head.rules, minimumCohort: 2 },
	});
	const link = decided(parent, parent.next([request], chain.head.createdAt), [a.key, b.key]);
	net.send(b.key.peer, a.key.peer, { kind: "chain", links: [link] });
	net.run(1_000);
	const [fork] = outputs(a, "fork") as { proof: ForkProof }[];
	expect(fork?.proof.version).toBe(3);
	expect([...(fork?.proof.suspects ?? [])].sort()).toEqual([a.key.peer, b.key.peer].sort());
	expect(verifyForkProof(chain, fork?.proof as ForkProof)).toBe(true);
	expect(verifyForkProof(chain, { ...(fork?.proof as ForkProof), links: [link, link] })).toBe(false);
	expect(a.faults.map(({ code, proof }) => [code, proof])).toEqual([
		["federation.fork", true],
		["federation.fork", true],
	]);
	expect(a.machine.chain?.head.version).toBe(3);
});

// Spec: DUR-6
test("a node that lost its promises to corruption does not start", () => {
	const net = new Simulation("corrupt");
	const [a] = net.found(["a", "b"]) as [Node];
	a.writeAheads.push(Uint8Array.of(1, 2, 3));
	expect(() => net.start(a)).toThrow(expect.objectContaining({ code: "federation.corrupt_promise" }));
});

// Spec: MEM-7
test("who fills its places with requests keeps nobody else out, least of all its own expulsion", () => {
	const net = new Simulation("places");
	const nodes = net.found(five);
	net.autoApprove = (_node, { change }) => change.kind !== "join";
	const [a, b, , , evil] = nodes as [Node, Node, Node, Node, Node];
	const honest = nodes.slice(0, 4);
	const { federationId } = evil.machine.chain as NonNullable<Node["chain"]>;
	const at = new Date(START + net.nowMs).toISOString();
	for (let i = 0; i < 110; i++) {
		const name = `sybil ${i}`;
		const ticket = parseTicket(net.invite(evil, name));
		const change = { kind: "join", ticket, declaration: declarationOf(name) } as const;
		const request = signChangeRequest(keyFor(name), federationId, at, change);
		for (const to of honest)
			net.do(to, to.machine.receive(evil.key.peer, { kind: "request", request }, net.nowMs));
	}
	const open = a.machine.pending().length;
	expect(open).toBeGreaterThan(64);
	expect(open).toBeLessThan(110);
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(b, "f"));
	net.run(5_000);
	expect(a.machine.pending().map(({ request }) => request.author)).toContain(candidate.key.peer);
	net.do(a, a.machine.expel(evil.key.peer, "floods", net.nowMs));
	net.run(20_000);
	expect(names([a])).toEqual([["a", "b", "c", "d"]]);
	// Its invitations went with it.
	expect(a.machine.pending().map(({ request }) => request.author)).toEqual([candidate.key.peer]);
});

test("a newer request takes the place of its author's older one about the same question", () => {
	const net = new Simulation("newer");
	const nodes = net.found(["a", "b", "c"]);
	net.autoApprove = () => false;
	const [a, b] = nodes as [Node, Node];
	const { rules } = (a.machine.chain as NonNullable<Node["chain"]>).head;
	for (const minimumCohort of [4, 5, 6])
		net.do(a, a.machine.changeRules({ ...rules, minimumCohort }, net.nowMs));
	net.do(a, a.machine.expel(b.key.peer, "first reason", net.nowMs));
	net.do(a, a.machine.expel(b.key.peer, "second reason", net.nowMs));
	net.run(30_000);
	const changes = b.machine.pending().map(({ request }) => request.change);
	expect(changes).toHaveLength(2);
	expect(changes).toContainEqual(expect.objectContaining({ reason: "second reason" }));
	expect(changes).toContainEqual(
		expect.objectContaining({ rules: expect.objectContaining({ minimumCohort: 6 }) }),
	);
});

test("requests that are approved at the same time go into one version", () => {
	const net = new Simulation("together");
	const [founder] = net.found(["a"]) as [Node];
	const candidates = ["b", "c", "d", "e"].map((name) => {
		const node = net.addNode(name);
		net.start(node);
		return node;
	});
	const tickets = candidates.map(({ name }) => net.invite(founder, name));
	for (const [i, node] of candidates.entries()) {
		net.join(node, tickets[i] as string);
		net.run(800);
	}
	net.run(3_000);
	const everybody = [...net.nodes.values()];
	expect(everybody.map(versionOf)).toEqual([2, 2, 2, 2, 2]);
	expect(names(everybody)).toEqual(everybody.map(() => five));
});

// Spec: MEM-8
test("whoever keeps asking does not hold up what is approved", () => {
	const net = new Simulation("held up");
	const nodes = net.found(["a", "b", "c"]);
	const [a, b] = nodes as [Node, Node];
	const { rules } = (a.machine.chain as NonNullable<Node["chain"]>).head;
	net.autoApprove = (_node, { change }) => change.kind === "join";
	const candidate = net.addNode("f");
	net.start(candidate);
	net.join(candidate, net.invite(a, "f"));
	for (let i = 0; i < 20; i++) {
		net.do(b, b.machine.changeRules({ ...rules, minimumCohort: 3 + i }, net.nowMs));
		net.run(500);
	}
	expect(versionOf(candidate)).toBe(4);
});

/** Checks a fork proof against a chain that reaches the version before the fork. */
function verifyForkProof(chain: CharterChain, proof: ForkProof): boolean {
	const [a, b] = proof.links;
	const before = chain.links.slice(0, proof.version - 1);
	if (before.length !== proof.version - 1 || before.length === 0) return false;
	try {
		return CharterChain.verify([...before, a], chain.federationId).forkProof(b) !== undefined;
	} catch {
		return false;
	}
}
