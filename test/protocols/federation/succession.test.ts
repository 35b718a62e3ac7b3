import { describe, expect, it } from "vitest";
import { certificateOf, signStatement } from "#protocols/decision/statements.ts";
import {
	type Change,
	REQUEST_LIFETIME_MS,
	signChangeRequest,
} from "#protocols/federation/charter/changeRequest.ts";
import { handoverSlot } from "#protocols/federation/charter/succession.ts";
import {
	type ChainLink,
	type ChangeRequest,
	type Charter,
	CharterChain,
	charterHash,
	memberOf,
	predecessorsOf,
	rulesSchema,
	signGrant,
} from "#protocols/federation/index.ts";
import { decodeWriteAhead } from "#protocols/federation/writeAhead.ts";
import {
	declarationOf,
	expectOneChain,
	keyFor,
	type Node,
	Simulation,
	START,
	versionOf,
} from "./simulation.ts";

const NAMES = ["a", "b", "c", "d", "e", "f"];

function federation(size: number, corruptFraction?: number) {
	const net = new Simulation(`succession of ${size}`);
	const nodes = net.found(NAMES.slice(0, size), corruptFraction);
	net.autoApprove = () => false;
	return { net, first: nodes[0]!, lost: nodes.at(-1)!, others: nodes.slice(0, -1) };
}

function claimOf(former: Node, successor: string, chain = former.chain!) {
	const { federationId, head, links, electorate } = chain;
	const grant = signGrant(former.key, memberOf(head, former.key.peer)!.joinedVersion, {
		federationId,
		successor,
	});
	const { organization } = memberOf(head, former.key.peer)!;
	const change = { kind: "succeed", grant, declaration: declarationOf(organization) } as const;
	const peers = electorate.members.filter((peer) => peer !== former.key.peer);
	return { federationId, change, head: links.at(-1)!, peers };
}

/** Loses a node's disk, and starts a successor from a backup with this chain. */
function restore(net: Simulation, former: Node, backup = former.chain!, name = `${former.name}'`): Node {
	former.online = false;
	const node = net.addNode(name);
	node.claim = claimOf(former, node.key.peer, backup);
	net.start(node);
	net.run(10_000);
	return node;
}

function approve(net: Simulation, members: readonly Node[], requestId: string): void {
	for (const member of members) net.do(member, member.machine.approve(requestId, net.nowMs));
	net.run(60_000);
}

function amend(net: Simulation, by: Node): string {
	net.do(by, by.machine.changeRules(rulesSchema.parse({ minimumCohort: 2 }), net.nowMs));
	net.run(1_000);
	return by.machine.pending().find(({ request }) => request.change.kind === "rules")!.requestId;
}

describe("a succession", () => {
	// Spec: MEM-5
	it.for([
		{ size: 2, fraction: 0.2, needed: 1 },
		{ size: 3, fraction: 0.2, needed: 2 },
		{ size: 3, fraction: 1 / 3, needed: 2 },
		{ size: 6, fraction: 0.2, needed: 4 },
	])("among $size needs $needed approvals", ({ size, fraction, needed }) => {
		const { net, lost, others } = federation(size, fraction);
		const successor = restore(net, lost);
		const requestId = successor.machine.joining!;

		approve(net, others.slice(0, needed - 1), requestId);
		expect(successor.chain).toBeUndefined();
		approve(net, others.slice(needed - 1, needed), requestId);

		const chain = CharterChain.verify(successor.chain!.links);
		expect(chain.head.members.map(({ organization }) => organization).sort()).toEqual(NAMES.slice(0, size));
		expect(chain.hasMember(lost.key.peer)).toBe(false);
		expect(predecessorsOf(chain, successor.key.peer)).toEqual([lost.key.peer]);
		expectOneChain([...others, successor]);
		expect([...others, successor].flatMap(({ faults }) => faults)).toEqual([]);

		approve(net, [...others.slice(1), successor], amend(net, others[0]!));
		expect(successor.chain!.head.rules.minimumCohort).toBe(2);
	});

	// Spec: MEM-9
	it("follows one seat through two losses, but not twice from one backup", () => {
		const { net, first, lost } = federation(2);
		const second = restore(net, lost);
		approve(net, [first], second.machine.joining!);

		const again = restore(net, lost, lost.chain, "again");
		expect(first.machine.pending()).toEqual([]);
		expect(again.outputs).toMatchObject([
			{ kind: "refused", reason: expect.stringMatching("has a successor") },
		]);

		const third = restore(net, second);
		approve(net, [first], third.machine.joining!);
		expect(predecessorsOf(third.chain!, third.key.peer)).toEqual([second.key.peer, lost.key.peer]);
		expect(predecessorsOf(third.chain!, first.key.peer)).toEqual([]);
	});

	it("starts from a backup that is older than the charter", () => {
		const { net, first, lost } = federation(2);
		const backup = lost.chain!;
		approve(net, [lost], amend(net, first));

		const successor = restore(net, lost, backup);
		approve(net, [first], successor.machine.joining!);
		expect(successor.chain!.head).toMatchObject({ version: 4, rules: { minimumCohort: 2 } });
	});

	it("goes ahead of a request that waits for the lost member's vote", () => {
		const { net, first, lost } = federation(2);
		net.intercept = (_, __, message) => (message.kind === "decision" ? undefined : message);
		approve(net, [lost], amend(net, first));
		net.intercept = (_, __, message) => message;

		const successor = restore(net, lost);
		approve(net, [first], successor.machine.joining!);
		expect(successor.chain!.head.changes).toMatchObject([{ change: { kind: "succeed" } }]);
	});

	describe("after a decision that only the lost node saw", () => {
		function decideAlone() {
			const { net, first, lost } = federation(2);
			const before = lost.chain!;
			const isFinal = (one: { statement: { kind: string } }) => one.statement.kind === "final";
			net.intercept = (from, _, message) => {
				if (from !== lost.key.peer) return message;
				if (message.kind === "chain") return undefined;
				if (message.kind !== "decision") return message;
				const { statements, certificates } = message.message;
				const rest = {
					statements: statements.filter((one) => !isFinal(one)),
					certificates: certificates.filter((one) => !isFinal(one)),
				};
				return { ...message, message: { ...message.message, ...rest } };
			};
			approve(net, [lost], amend(net, first));
			expect([versionOf(first), versionOf(lost)]).toEqual([2, 3]);
			return { net, first, lost, before };
		}

		// Spec: MEM-11
		it("is not certified in that version's place", () => {
			const { net, first, lost, before } = decideAlone();
			const successor = restore(net, lost, before);
			approve(net, [first], successor.machine.joining!);
			expect(first.machine.hasFinalized).toBe(true);
			expect(versionOf(first)).toBe(2);
		});

		it("follows that version if the backup has it", () => {
			const { net, first, lost } = decideAlone();
			const successor = restore(net, lost);
			approve(net, [first], successor.machine.joining!);
			expect(versionOf(successor)).toBe(4);
			expectOneChain([first, lost, successor]);
		});
	});

	// Spec: MEM-11, DUR-3
	it("keeps a member that has consented out of consensus, also after a restart", () => {
		const { net, first, lost, others } = federation(3, 1 / 3);
		const successor = restore(net, lost);
		net.intercept = (_, __, message) => (message.kind === "consent" ? undefined : message);
		approve(net, others, successor.machine.joining!);
		const written = first.writeAheads.length;

		for (const node of [first, lost]) net.start(node);
		approve(net, others, amend(net, lost));
		expect(first.writeAheads.slice(written).map((one) => decodeWriteAhead(one).kind)).not.toContain(
			"decision",
		);
		expect(versionOf(first)).toBe(3);

		net.intercept = (_, __, message) => message;
		net.run(60_000);
		expectOneChain([...others, lost, successor]);
		expect(lost.outputs).toContainEqual({ kind: "left", version: 4, successor: successor.key.peer });
	});

	// Spec: MEM-5
	it("does not count the predecessor's approval", () => {
		const { net, first, lost } = federation(3);
		const successor = restore(net, lost);
		net.start(lost);
		net.run(10_000);
		approve(net, [first, lost], successor.machine.joining!);
		expect(first.machine.pending()).toMatchObject([{ approvals: [first.key.peer], approvalsNeeded: 2 }]);
	});

	it("keeps its request across restarts, and renews it once it has expired", () => {
		const { net, first, lost } = federation(2);
		const successor = restore(net, lost);
		const requestId = successor.machine.joining;
		const restartAt = (aheadMs: number) => {
			for (const node of [first, successor]) {
				node.clockErrorMs = aheadMs;
				net.start(node);
			}
			net.run(10_000);
		};

		restartAt(REQUEST_LIFETIME_MS - 60_000);
		expect(successor.machine.joining).toBe(requestId);
		restartAt(REQUEST_LIFETIME_MS);
		expect(first.machine.pending().map((one) => one.requestId)).toEqual([successor.machine.joining]);
		expect(successor.machine.joining).not.toBe(requestId);
	});

	it("is refused while the successor's clock is ahead", () => {
		const { net, first, lost } = federation(2);
		const successor = net.addNode("early");
		Object.assign(successor, { claim: claimOf(lost, successor.key.peer), clockErrorMs: 3_600_000 });
		net.start(successor);
		net.run(10_000);
		expect(successor.outputs).toMatchObject([{ kind: "refused", reason: expect.stringMatching("clocks") }]);

		successor.clockErrorMs = 0;
		net.run(10_000);
		expect(first.machine.pending()).toHaveLength(1);
	});

	// Spec: MEM-9
	it("refuses a chain that lacks the backup's version", () => {
		const { net, first, lost } = federation(2);
		const successor = net.addNode("misled");
		const claim = claimOf(lost, successor.key.peer);
		const charter = { ...claim.head.charter, createdAt: new Date(START + 1).toISOString() };
		successor.claim = { ...claim, head: { ...claim.head, charter } };
		net.intercept = (from, _, message) =>
			from === successor.key.peer && message.kind === "chain" ? undefined : message;
		lost.online = false;
		net.start(successor);
		net.run(10_000);

		approve(net, [first], successor.machine.joining!);
		expect(successor.chain).toBeUndefined();
		expect(successor.faults[0]?.message).toMatch("differs from the one in the backup");
	});
});

describe("a handover's certificate", () => {
	const { first, lost } = federation(2);
	const chain = first.chain!;
	const key = keyFor("successor");
	const at = chain.head.createdAt;
	const { change } = claimOf(lost, key.peer);
	const request = (by: typeof key, asked: Change) => signChangeRequest(by, chain.federationId, at, asked);

	function certified(charter: Charter, by = first.key, federationId = chain.federationId): ChainLink {
		const statement = { kind: "final", iteration: 0, value: charterHash(charter) } as const;
		const { signature } = signStatement(by, handoverSlot(federationId, charter.version), statement);
		const certificate = certificateOf(chain.electorate.members, statement, new Map([[by.peer, signature]]));
		return { charter, founding: null, certificate };
	}

	const handover = chain.successor([request(key, change)], at);
	const expulsion = request(first.key, {
		kind: "expel",
		peer: lost.key.peer,
		joinedVersion: 2,
		reason: "none",
	});
	const amendment = request(first.key, { kind: "rules", rules: rulesSchema.parse({ minimumCohort: 2 }) });
	const to = { federationId: chain.federationId, successor: key.peer };
	const granted = (grant: typeof change.grant) => chain.successor([request(key, { ...change, grant })], at);

	// Spec: MEM-10
	it("holds with the grant and the partner's consent", () => {
		expect(chain.extend(certified(handover)).hasMember(key.peer)).toBe(true);
	});

	// Spec: SIG-3, MEM-10
	it.for<[string, ChainLink]>([
		[
			"a grant that the partner signed",
			certified(granted({ ...signGrant(first.key, 2, to), predecessor: lost.key.peer })),
		],
		[
			"a grant to another key",
			certified(granted(signGrant(lost.key, 2, { ...to, successor: first.key.peer }))),
		],
		[
			"a grant for another federation",
			certified(granted(signGrant(lost.key, 2, { ...to, federationId: "0" }))),
		],
		["the predecessor's consent", certified(handover, lost.key)],
		["an expulsion", certified(chain.successor([expulsion], at))],
		["a second change", certified(chain.successor([request(key, change), amendment], at))],
		["other rules", certified({ ...handover, rules: rulesSchema.parse({ minimumCohort: 2 }) })],
	])("fails with %s, and proves no fork", ([, link]) => {
		expect(() => chain.extend(link)).toThrow("not valid");
		expect(chain.extend(certified(handover)).forkProof(link)).toBeUndefined();
	});

	// Spec: MEM-9
	it("gives no seat to another name, or to a member's key", () => {
		const renamed = request(key, { ...change, declaration: declarationOf("other") });
		expect(() => chain.next([renamed], at)).toThrow('the seat is that of "b"');
		expect(() => chain.next([request(first.key, claimOf(lost, first.key.peer).change)], at)).toThrow(
			"never a member's",
		);
	});
});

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
	it.for(["rejected", "expired"])("does not remove a running partner with a claim that was %s", (fate) => {
		const { net, first: a, lost: b } = federation(2);
		const copy = restore(net, b);
		copy.online = false;
		const { request, requestId } = a.machine.pending()[0]!;
		restartLater(net, [a, b], fate === "expired" ? REQUEST_LIFETIME_MS : 0);
		if (fate === "rejected") net.do(b, b.machine.reject(requestId, net.nowMs));

		net.send(a.key.peer, b.key.peer, { kind: "chain", links: [handedOver(a, request, request.requestedAt)] });
		net.run(1_000);
		expect(versionOf(b)).toBe(2);
		expect(b.faults).toMatchObject([{ peer: a.key.peer, code: "federation.invalid_chain" }]);
	});

	// Spec: MEM-10
	it("is invalid after a version that is newer than its request's expiry", () => {
		const { net, first: a, lost: b } = federation(2);
		restore(net, b).online = false;
		const { request } = a.machine.pending()[0]!;
		restartLater(net, [a, b], REQUEST_LIFETIME_MS);
		approve(net, [b], amend(net, a));

		expect(() => a.chain!.extend(handedOver(a, request, a.chain!.head.createdAt))).toThrow("not valid");
	});

	// Spec: MEM-10
	it("has the date that follows from the request", () => {
		const { net, first: a, lost: b } = federation(2);
		restore(net, b);

		const link = handedOver(a, a.machine.pending()[0]!.request, "9999-01-01T00:00:00.000Z");
		expect(() => a.chain!.extend(link)).toThrow("not valid");
	});

	// Spec: MEM-11
	it("completes among three honest members if the request expired between their consents", () => {
		const { net, others, lost: c } = federation(3, 1 / 3);
		const [a, b] = others as [Node, Node];
		const successor = restore(net, c);
		approve(net, [b], successor.machine.joining!);
		b.online = false;
		approve(net, [a], successor.machine.joining!);

		restartLater(net, [a, b, successor], REQUEST_LIFETIME_MS + 60_000);
		net.run(60_000);
		expect([a, b, successor].map(versionOf)).toEqual([4, 4, 4]);
	});
});
