/** A job that waits for all members or for named ones, for days, and until it expires. */
import { describe, expect, test } from "vitest";
import { JobAgreement, startHash } from "#protocols/agreement/index.ts";
import { isValidStart, startSlot } from "#protocols/agreement/validity.ts";
import { decodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { signStatement } from "#protocols/decision/statements.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

const MINUTE_MS = 60_000;
const WEEK_MS = 7 * 86_400_000;
const LAST_IS_SILENT = ["accept", "accept", "accept", "accept", "silent"] as const;
const EVERYBODY = [0, 1, 2, 3, 4];

/** Lets time pass, whatever happens. */
function pass(job: AgreementSimulation, spanMs: number): void {
	const untilMs = job.simulation.nowMs + spanMs;
	job.simulation.at(untilMs, () => undefined);
	job.run(untilMs, () => false);
}

/** Returns the messages, journal records and timer events of a span of time. */
function costOf(job: AgreementSimulation, spanMs: number) {
	const records = () => job.peers.flatMap((peer) => job.simulation.durable(peer)).length;
	const cost = { messages: 0, records: -records(), ticks: 0 };
	job.simulation.intercept(() => void cost.messages++);
	for (const agreement of job.agreements.values())
		agreement.expired = (...args) => {
			cost.ticks++;
			return JobAgreement.prototype.expired.apply(agreement, args);
		};
	pass(job, spanMs);
	return { ...cost, records: cost.records + records() };
}

function link(job: AgreementSimulation, index: number, connected: boolean): void {
	const { simulation } = job;
	for (const other of job.running.filter((one) => one !== index)) {
		simulation.perform(job.peer(other), job.agreement(other).connectivity(job.peer(index), connected));
		if (simulation.isRunning(job.peer(index)))
			simulation.perform(job.peer(index), job.agreement(index).connectivity(job.peer(other), connected));
	}
}

function expectStartWithin(job: AgreementSimulation, spanMs: number, participants: number[]): void {
	pass(job, spanMs);
	expect(job.participants(job.running[0]!)).toEqual(participants);
	expect(job.agreed.start.participants).toHaveLength(participants.length);
}

describe("waiting for all", () => {
	// Spec: AGR-5
	test.each([
		[true, EVERYBODY],
		[false, [0, 1, 2, 3]],
	])("ends with the last answer (accepts: %s)", (accepts, participants) => {
		const job = new AgreementSimulation({ waitFor: "all", answers: LAST_IS_SILENT });
		pass(job, MINUTE_MS);
		expect(job.agreement(0).awaited).toEqual([job.peer(4)]);
		job.respond(4, accepts);
		expectStartWithin(job, 1000, participants);
	});

	test.each([
		["is offline", { absent: () => [4] }],
		["does not answer", { answers: LAST_IS_SILENT }],
	])("includes a member that %s", (_, settings) => {
		const job = new AgreementSimulation({ waitFor: "all", ...settings });
		pass(job, WEEK_MS);
		expect(job.started(0)).toBeUndefined();
		expect(job.agreement(0).awaited).toEqual([job.peer(4)]);
	});

	// Spec: AGR-5
	test("ends when the last member leaves the federation", () => {
		let gone: number | undefined;
		const job = new AgreementSimulation({ waitFor: "all", absent: () => [4], hasLeft: (i) => i === gone });
		pass(job, WEEK_MS);
		gone = 4;
		for (const index of job.running)
			job.simulation.perform(job.peer(index), job.agreement(index).reconsider(WEEK_MS));
		expectStartWithin(job, 10_000, [0, 1, 2, 3]);
	});

	// Spec: DUR-3
	test("remembers a refusal whose author never returns", () => {
		const job = new AgreementSimulation({
			waitFor: "all",
			answers: ["accept", "accept", "accept", "silent", "refuse"],
		});
		pass(job, MINUTE_MS);
		for (const peer of job.peers) job.simulation.crash(peer);
		for (const index of [0, 1, 2, 3]) job.restart(index);
		pass(job, MINUTE_MS);
		job.respond(3);
		expectStartWithin(job, 10_000, [0, 1, 2, 3]);
	});
});

describe("waiting for a named member", () => {
	// Spec: AGR-5
	test("ends with its acceptance, although another has not answered", () => {
		const job = new AgreementSimulation({
			members: 7,
			waitFor: [5],
			answers: ["accept", "accept", "accept", "accept", "accept", "silent", "silent"],
		});
		pass(job, MINUTE_MS);
		expect(job.started(0)).toBeUndefined();
		job.respond(5);
		expectStartWithin(job, 5000, [0, 1, 2, 3, 4, 5]);
	});

	// Spec: AGR-8
	test.each([
		["refused: by policy: refuse", { answers: [...LAST_IS_SILENT.slice(0, 4), "refuse" as const] }],
		["is not a member of the federation", { absent: () => [4], hasLeft: (index: number) => index === 4 }],
	])("fails the job everywhere if it %s", (why, settings) => {
		const job = new AgreementSimulation({ waitFor: [4], ...settings });
		pass(job, MINUTE_MS);
		for (const index of job.running)
			expect(job.outputs(index, "refused")).toMatchObject([
				{ reason: `the job needs ${job.peer(4)}, which ${why}` },
			]);
		expect(job.started(0)).toBeUndefined();
	});

	// Spec: AGR-4
	test("makes a start without it invalid", () => {
		const job = new AgreementSimulation({ answers: LAST_IS_SILENT });
		job.run();
		const rules = {
			proposal: job.proposal,
			electorate: { members: job.peers, corruption: 1 },
			minimumCohort: 3,
		};
		const isValidFor = (index: number) =>
			isValidStart({ ...rules, waitFor: [job.peer(index)] }, job.agreed.start, 0, undefined);
		expect([isValidFor(3), isValidFor(4)]).toEqual([true, false]);
	});
});

describe("a corrupt leader that proposes a start without the last member", () => {
	function votesFor(waitFor: "all" | "connected" | readonly number[]): number {
		// The same seed gives the same signed acceptances, which the leader collects here.
		const hasty = new AgreementSimulation({ answers: LAST_IS_SILENT });
		hasty.run();
		const { start } = hasty.agreed;

		const job = new AgreementSimulation({ waitFor, answers: LAST_IS_SILENT });
		pass(job, MINUTE_MS);
		const vote = { kind: "vote" as const, iteration: 0, value: startHash(start) };
		const statements = [signStatement(job.keys[job.leader]!, startSlot(job.proposal, 0), vote)];
		const message = { iteration: 0, asks: false, statements, certificates: [] };
		const honest = job.peers.filter((peer) => peer !== job.peer(job.leader));
		for (const to of honest)
			job.simulation.inject({
				from: job.peer(job.leader),
				to,
				message: { kind: "decision", generation: 0, message, start },
			});
		pass(job, MINUTE_MS);
		return honest.filter((peer) =>
			job.simulation.durable(peer).some((record) => decodeWriteAhead(record).kind === "decision"),
		).length;
	}

	// Spec: AGR-5
	test.each([
		["all", 0],
		[[4], 0],
		["connected", 4],
	] as const)("gets, with waitFor %j, %i votes", (waitFor, votes) => {
		expect(votesFor(waitFor)).toBe(votes);
	});
});

describe("a week of waiting", () => {
	test.each([
		["for all", { waitFor: "all" }],
		["for connected members", { waitFor: "connected" }],
		["for enough members", { minimumCohort: 5 }],
		["for a late joiner", {}],
		["in a large federation", { waitFor: "all", isLarge: true }],
	] as const)("%s costs nothing", (_, settings) => {
		const job = new AgreementSimulation({ ...settings, answers: LAST_IS_SILENT });
		pass(job, MINUTE_MS);
		expect(costOf(job, WEEK_MS)).toEqual({ messages: 0, records: 0, ticks: 0 });
		job.respond(4);
		expectStartWithin(job, 1000, EVERYBODY);
	});

	test("for a member that accepted and went offline costs nothing", () => {
		const job = new AgreementSimulation({ answers: ["accept", "accept", "silent", "silent", "accept"] });
		pass(job, MINUTE_MS);
		job.simulation.crash(job.peer(4));
		link(job, 4, false);
		job.respond(2);
		pass(job, MINUTE_MS);
		expect(costOf(job, WEEK_MS)).toEqual({ messages: 0, records: 0, ticks: 0 });
		job.restart(4);
		expectStartWithin(job, 10_000, [0, 1, 2, 4]);
	});

	test("for a connected member that drops the proposal costs a few messages", () => {
		const job = new AgreementSimulation({ waitFor: "all", absent: () => [4] });
		pass(job, MINUTE_MS);
		const { messages, records } = costOf(job, WEEK_MS);
		expect(messages).toBeGreaterThan(0);
		expect(messages).toBeLessThan(400);
		expect(records).toBe(0);
	});

	test("does not delay a proposal for which a member has room again", () => {
		const job = new AgreementSimulation({ waitFor: "all", absent: () => [4] });
		pass(job, WEEK_MS);
		const receivers = new Set<string>();
		job.simulation.intercept(({ to }) => void receivers.add(to));
		job.simulation.perform(job.peer(0), job.agreement(0).offerAgain());
		pass(job, 2000);
		expect([...receivers]).toEqual([job.peer(4)]);
	});

	test("and restarts of all members do not delay the start", () => {
		const job = new AgreementSimulation({ waitFor: "all", answers: LAST_IS_SILENT });
		pass(job, WEEK_MS);
		for (const peer of job.peers) job.simulation.crash(peer);
		for (const index of EVERYBODY) {
			job.restart(index);
			pass(job, 60 * MINUTE_MS);
		}
		expect(costOf(job, WEEK_MS).messages).toBe(0);
		job.respond(4);
		expectStartWithin(job, 1000, EVERYBODY);
	});

	test("and an approval during a partition do not delay the start", () => {
		const job = new AgreementSimulation({ waitFor: "all", answers: LAST_IS_SILENT });
		pass(job, MINUTE_MS);
		job.simulation.partition([job.peers.slice(0, 4)]);
		link(job, 4, false);
		job.respond(4);
		pass(job, MINUTE_MS);
		expect(costOf(job, WEEK_MS).messages).toBe(0);
		job.simulation.heal();
		link(job, 4, true);
		expectStartWithin(job, 1000, EVERYBODY);
	});

	test.each([1, 2, 3])("and lost messages do not prevent the start (seed %i)", (seed) => {
		const job = new AgreementSimulation({
			waitFor: "all",
			answers: LAST_IS_SILENT,
			lossProbability: 0.3,
			seed,
		});
		pass(job, WEEK_MS);
		job.respond(4);
		expectStartWithin(job, MINUTE_MS, EVERYBODY);
	});

	test("repeats what the network reports as undelivered, to that member only", () => {
		const job = new AgreementSimulation({ waitFor: "all", answers: LAST_IS_SILENT });
		pass(job, 10 * MINUTE_MS);
		const receivers = new Set<string>();
		job.simulation.intercept(({ to }) => void receivers.add(to));
		job.simulation.perform(job.peer(0), job.agreement(0).undelivered(job.peer(1)));
		pass(job, MINUTE_MS);
		expect([...receivers]).toEqual([job.peer(1)]);
	});
});

describe("a proposal that expires", () => {
	// Spec: AGR-10
	test.each([
		[-1000, EVERYBODY],
		[0, undefined],
	])("is approved %i ms after its end: %j", (afterMs, participants) => {
		const job = new AgreementSimulation({
			waitFor: "all",
			answers: LAST_IS_SILENT,
			expiresMs: () => WEEK_MS,
		});
		pass(job, WEEK_MS + afterMs);
		job.respond(4);
		pass(job, MINUTE_MS);
		expect(job.participants(0)).toEqual(participants);
		expect(job.agreement(4).ownResponse?.accept).toBe(participants && true);
	});

	// Spec: AGR-10
	test("does not start through members with slow clocks, unless they are a quorum", () => {
		const job = new AgreementSimulation({
			waitFor: "all",
			answers: LAST_IS_SILENT,
			expiresMs: (index) => (index < 2 ? MINUTE_MS : 10 * MINUTE_MS),
		});
		pass(job, 2 * MINUTE_MS);
		job.respond(4);
		pass(job, 10 * MINUTE_MS);
		expect(job.running.map((index) => job.started(index))).toEqual(Array(5).fill(undefined));
		expect(job.running.flatMap((index) => job.outputs(index, "missed"))).toEqual([]);
		expect(costOf(job, WEEK_MS)).toEqual({ messages: 0, records: 0, ticks: 0 });
	});

	// Spec: AGR-10
	test("gets no vote from a member with a fast clock, which still learns of the start", () => {
		const job = new AgreementSimulation({
			waitFor: "all",
			answers: LAST_IS_SILENT,
			expiresMs: (index) => (index === 0 ? MINUTE_MS : WEEK_MS),
		});
		pass(job, 2 * MINUTE_MS);
		job.respond(4);
		pass(job, MINUTE_MS);
		link(job, 0, true);
		expectStartWithin(job, 1000, EVERYBODY);
		expect(job.simulation.durable(job.peer(0)).map((one) => decodeWriteAhead(one).kind)).not.toContain(
			"decision",
		);
	});
});
