/** Agreement in a large federation: a whole start travels only on request, and retransmissions are bounded. */
import { expect, test } from "vitest";
import { RESEND_FANOUT, Resending } from "#protocols/agreement/resending.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

function large(settings: ConstructorParameters<typeof AgreementSimulation>[0] = {}) {
	const net = new AgreementSimulation({ members: 7, isLarge: true, ...settings });
	/** The receivers of whole starts. */
	const copies: number[] = [];
	net.simulation.intercept(({ to, message }) => {
		if ("start" in message && message.start !== undefined) copies.push(net.peers.indexOf(to));
		return undefined;
	});
	return { net, copies, other: (net.leader + 1) % 7 };
}

// Spec: AGR-12
test("members rebuild the start from its outline", () => {
	const { net, copies } = large();
	net.run();
	expect(net.agreed.start.participants).toHaveLength(7);
	expect(copies).toEqual([]);
});

// Spec: AGR-12
test.each(["a reveal that only the leader gets", "a false outline"])(
	"%s costs one copy each, and no leader",
	(flaw) => {
		const { net, copies, other } = large();
		net.simulation.intercept((envelope) => {
			const { to, message } = envelope;
			if (flaw !== "a false outline")
				return message.kind === "reveal" &&
					message.reveal.peer === net.peer(other) &&
					to !== net.peer(net.leader)
					? []
					: undefined;
			if (message.kind !== "decision" || message.outline === undefined) return undefined;
			return [{ ...envelope, message: { ...message, outline: { participants: new Uint8Array(9) } } }];
		});
		net.run();
		expect(net.agreed.start.participants).toHaveLength(7);
		expect(net.agreed.certificate).toMatchObject({ statement: { iteration: 0 } });
		expect(copies.length).toBeGreaterThan(3);
		expect(new Set(copies).size).toBe(copies.length);
	},
);

test("false offers of a start do not keep a member from asking the leader", () => {
	const { net } = large({ members: 20 });
	const liars = [1, 2, 3, 4].map((i) => net.peer((net.leader + i) % 20));
	const offer = { kind: "proposal", proposal: net.proposal, generation: 1 } as const;
	const leader = net.peer(net.leader);
	net.simulation.intercept((envelope) => {
		const { from, to, message } = envelope;
		if (to === leader) return liars.includes(from) && message.kind === "decision" ? [] : undefined;
		if (message.kind === "reveal" && liars.includes(message.reveal.peer)) return [];
		if (message.kind === "start_request" && liars.includes(to))
			return [{ ...envelope, from: to, to: from, message: offer }];
		return liars.includes(from) ? [{ ...envelope, message: offer }] : undefined;
	});
	net.run();
	expect(net.simulation.nowMs).toBeLessThan(2000);
	expect(net.agreed.certificate).toMatchObject({ statement: { iteration: 0 } });
});

// Spec: AGR-12
test.each([true, false])("a returning member fetches one copy, if joinable is %s", (joinable) => {
	const { net, copies, other } = large({ joinable, absent: (leader) => [(leader + 1) % 7] });
	net.run();
	net.restart(other);
	net.run(60_000, joinable ? 1 : 0);
	expect(net.agreed.start.participants).toHaveLength(joinable ? 7 : 6);
	expect(copies.filter((to) => to === other)).toHaveLength(1);
});

test("members that offer the start and withhold it only delay a returning member", () => {
	const { net, other } = large({ joinable: false, absent: (leader) => [(leader + 1) % 7] });
	net.run();
	net.simulation.intercept(({ from, message }) =>
		message.kind === "start" && from !== net.peer(net.leader) ? [] : undefined,
	);
	net.restart(other);
	net.run();
	expect(net.agreed.generation).toBe(0);
});

test("repeated requests draw one start in five seconds", () => {
	const { net } = large();
	net.run();
	const answers = (nowMs: number) =>
		net.agreement(0).receive(net.peer(1), { kind: "start_request", generation: 0 }, nowMs).send?.length;
	expect([10_000, 14_999, 15_000].map(answers)).toEqual([1, 0, 1]);
});

test.each([1, 2, 3])("all take part in the end although three in ten messages are lost (seed %i)", (seed) => {
	const { net } = large({ seed, lossProbability: 0.3 });
	net.run(600_000, () => net.running.every((index) => net.participants(index)?.length === 7));
	expect(net.agreed.start.participants).toHaveLength(7);
	expect(net.peers.flatMap((peer) => net.simulation.faults(peer))).toEqual([]);
});

test.each([20, 32])("%i members that answer over 15 s send each other under five messages", (members) => {
	const net = new AgreementSimulation({
		members,
		waitFor: "all",
		answers: new Array(members).fill("silent"),
	});
	let messages = 0;
	net.simulation.intercept(() => void messages++);
	for (const index of net.peers.keys())
		net.simulation.at((15_000 * (index + 1)) / members, () => net.respond(index));
	net.run();

	expect(net.agreed.start.participants).toHaveLength(members);
	expect(messages / (members * (members - 1))).toBeLessThan(5);
});

test.each([
	[8, 7, 7],
	[32, 2, 31],
	[34, 2, 31],
	[1024, 1, 1],
])(
	"among %i members, a retransmission forwards to %i, and everybody has its turn",
	(size, fanout, briefed) => {
		const members = Array.from({ length: size }, (_, i) => String(i).padStart(4, "0"));
		const resending = new Resending(members, "0007");
		const turns = Array.from({ length: 4 * size }, (_, i) => [
			...resending.due(i * 30_000, true, () => true),
		]);
		const forwarded = turns.map((turn) => turn.filter(([, everybodys]) => everybodys));
		expect(turns[0]).toHaveLength(Math.min(RESEND_FANOUT, size - 1));
		expect(Math.max(...forwarded.map(({ length }) => length))).toBe(fanout);
		expect(new Map(forwarded.flat()).size).toBe(size - 1);
		expect(members.filter((peer) => resending.briefs(peer))).toHaveLength(briefed);
	},
);
