import { describe, expect, test } from "vitest";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { type JobStart, startBeacon, startHash } from "#protocols/agreement/index.ts";
import { signReveal } from "#protocols/agreement/messages.ts";
import { isValidStart, leadersOf, startSlot } from "#protocols/agreement/validity.ts";
import { signStatement } from "#protocols/decision/index.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

/** The starts that a member was told of, in order. */
function startsOf(job: AgreementSimulation, index: number): { generation: number; start: JobStart }[] {
	return job.outputs(index, "started").flatMap((output) => (output.kind === "started" ? [output] : []));
}

/** Place of the member that may propose the start of a generation first. */
function leaderOf(job: AgreementSimulation, generation: number): number {
	const leaders = leadersOf(job.proposal, job.peers);
	return job.peers.indexOf(leaders[generation % leaders.length]!);
}

/** Seven members of whom these answer late, while the others have started. */
function startedWithout(...late: number[]): AgreementSimulation {
	const answers = Array.from({ length: 7 }, (_, index) => (late.includes(index) ? "silent" : "accept"));
	const job = new AgreementSimulation({ members: 7, answers });
	job.run();
	expect(job.participants(0)).toHaveLength(7 - late.length);
	return job;
}

describe("who accepts after the start", () => {
	// Spec: AGR-7
	test("joins with the next one, under the same beacon", () => {
		const job = startedWithout(3);
		const { start: first } = job.agreed;
		job.run(job.simulation.nowMs + 20_000, () => false);
		job.respond(3);
		job.run(job.simulation.nowMs + 20_000, 1);
		expect(job.agreed.generation).toBe(1);
		expect(job.participants(0)).toEqual([0, 1, 2, 3, 4, 5, 6]);
		expect(startBeacon(job.agreed.start)).toEqual(startBeacon(first));
		for (const index of job.peers.keys())
			expect(startsOf(job, index).map(({ generation }) => generation)).toEqual([0, 1]);
	});

	test("goes together with others of the same moment, and alone otherwise", () => {
		const together = startedWithout(2, 5);
		together.respond(2);
		together.run(together.simulation.nowMs + 500, () => false);
		together.respond(5);
		together.run(together.simulation.nowMs + 20_000, 1);
		expect(together.agreed.generation).toBe(1);
		expect(together.participants(0)).toHaveLength(7);

		const alone = startedWithout(2, 5);
		alone.respond(2);
		alone.run(alone.simulation.nowMs + 20_000, 1);
		expect(alone.participants(0)).toEqual([0, 1, 2, 3, 4, 6]);
		alone.respond(5);
		alone.run(alone.simulation.nowMs + 20_000, 2);
		expect(alone.agreed.generation).toBe(2);
		expect(alone.participants(5)).toHaveLength(7);
	});

	test("may have been away when the job was proposed", () => {
		const job = new AgreementSimulation({ absent: (leader) => [(leader + 1) % 5] });
		const absent = (job.leader + 1) % 5;
		job.run();
		expect(job.participants(job.leader)).not.toContain(absent);
		job.restart(absent);
		job.run(job.simulation.nowMs + 30_000, 1);
		expect(job.agreed.generation).toBe(1);
		expect(job.participants(absent)).toHaveLength(5);
	});

	test("may have missed what it was told when it came back", () => {
		const job = new AgreementSimulation({ absent: (leader) => [(leader + 1) % 5] });
		const absent = (job.leader + 1) % 5;
		job.run();
		const backMs = job.simulation.nowMs;
		// It says nothing of a job that it has not heard of.
		let hasHeard = false;
		job.simulation.intercept(({ from, to, message }, nowMs) => {
			if (from === job.peer(absent) && !hasHeard) return [];
			if (to !== job.peer(absent)) return undefined;
			if (nowMs < backMs + 700) return [];
			hasHeard ||= message.kind === "proposal";
			return undefined;
		});
		job.restart(absent);
		job.run(backMs + 30_000, 1);
		expect(job.participants(absent)).toHaveLength(5);
	});

	// Spec: AGR-7
	test("may have withheld its nonce before: it has no part in the beacon", () => {
		const job = new AgreementSimulation();
		const withholder = job.peer((job.leader + 1) % 5);
		job.simulation.intercept(({ from, message }) =>
			message.kind === "reveal" && message.reveal.generation === undefined && from === withholder
				? []
				: undefined,
		);
		job.run();
		const { start: first } = job.agreed;
		job.run(job.simulation.nowMs + 30_000, 1);
		expect(job.agreed.start.participants).toHaveLength(5);
		expect(startBeacon(job.agreed.start)).toEqual(startBeacon(first));
	});

	test("changes nothing by refusing, or by vanishing before it opens its commitment", () => {
		const job = startedWithout(2, 5);
		job.respond(2, false);
		job.simulation.intercept(({ from, message }) =>
			message.kind === "reveal" && from === job.peer(5) ? [] : undefined,
		);
		job.respond(5);
		job.run(job.simulation.nowMs + 2000, () => false);
		job.simulation.crash(job.peer(5));
		job.run(job.simulation.nowMs + 60_000, () => false);
		const { delivered } = job.simulation;
		job.run(job.simulation.nowMs + 3_600_000, () => false);
		expect(job.agreed.generation).toBe(0);
		// Nobody waits for it.
		expect(job.simulation.delivered).toBe(delivered);
	});

	// Spec: AGR-7
	test("learns of the start, and no more, where participants stay the same", () => {
		const answers = ["accept", "accept", "accept", "accept", "silent"] as const;
		const job = new AgreementSimulation({ answers, joinable: false });
		job.run();
		job.respond(4);
		job.run(job.simulation.nowMs + 30_000, 1);
		expect(job.agreed.generation).toBe(0);
		expect(job.participants(4)).toEqual([0, 1, 2, 3]);
		expect(job.agreement(4).isOpen).toBe(false);
		expect(job.agreement(4).ownResponse).toBeUndefined();
	});

	test("is told of a start that it asks for", () => {
		const job = startedWithout(3);
		let isDeaf = true;
		job.simulation.intercept(({ to, message }) =>
			isDeaf && to === job.peer(0) && "generation" in message && message.generation === 1 ? [] : undefined,
		);
		job.respond(3);
		job.run(job.simulation.nowMs + 20_000, () => (job.started(1)?.generation ?? 0) === 1);
		expect(job.started(0)?.generation).toBe(0);
		isDeaf = false;
		job.simulation.perform(job.peer(0), job.agreement(0).ask(job.peer(1)));
		job.run(job.simulation.nowMs + 500, 1);
		expect(job.agreed.generation).toBe(1);
	});

	test("is told of the job's end while it is still deciding", () => {
		const job = startedWithout(4);
		job.run(job.simulation.nowMs + 1000, () => false);
		expect(job.agreement(4).isOpen).toBe(true);
		for (const index of [0, 1, 2, 3, 5, 6])
			job.simulation.perform(job.peer(index), job.agreement(index).end());
		job.run(job.simulation.nowMs + 1000, () => false);
		expect(job.agreement(4).isOpen).toBe(false);
	});

	// Spec: AGR-8
	test("gives up when the others say that the job is over, not when a corrupt one does", () => {
		const job = startedWithout(4);
		const others = [0, 1, 2, 3, 5, 6];
		job.simulation.inject({ from: job.peer(0), to: job.peer(4), message: { kind: "over" } });
		job.run(job.simulation.nowMs + 1000, () => false);
		job.respond(4);
		job.run(job.simulation.nowMs + 20_000, 1);
		expect(job.agreed.generation).toBe(1);

		const over = startedWithout(4);
		for (const index of others) over.agreement(index).end();
		over.respond(4);
		over.run(over.simulation.nowMs + 60_000, () => false);
		const { delivered } = over.simulation;
		over.run(over.simulation.nowMs + 3_600_000, () => false);
		expect(over.agreed.generation).toBe(0);
		expect(over.simulation.delivered).toBe(delivered);
	});
});

describe("a later start", () => {
	test.each(["response", "reveal", "decision"] as const)(
		"comes about although everybody is killed at its first %s",
		(kind) => {
			const job = startedWithout(3);
			let killed = false;
			job.simulation.intercept(({ message }) => {
				if (message.kind !== kind || killed) return undefined;
				killed = true;
				job.simulation.at(job.simulation.nowMs, () => {
					for (const peer of job.peers) job.simulation.crash(peer);
					for (const index of job.peers.keys()) job.restart(index);
				});
				return undefined;
			});
			job.respond(3);
			job.run(job.simulation.nowMs + 60_000, 1);
			expect(killed).toBe(true);
			expect(job.agreed).toMatchObject({ generation: 1, start: { participants: { length: 7 } } });
		},
	);

	test("comes about although its leader is silent", () => {
		const job = new AgreementSimulation({ members: 7, answers: [] });
		const leader = leaderOf(job, 1);
		const late = [0, 1, 2, 3, 4, 5, 6].find((index) => index !== leader && index !== job.leader)!;
		job.answers[late] = "silent";
		job.run();
		job.simulation.crash(job.peer(leader));
		job.respond(late);
		job.run(job.simulation.nowMs + 60_000, 1);
		expect(job.agreed.generation).toBe(1);
		expect(job.participants(late)).toHaveLength(7);
	});

	test("is one for all, although its leader tells two stories; who is left out joins after it", () => {
		const job = new AgreementSimulation({ members: 7, answers: [] });
		const leader = leaderOf(job, 1);
		const late = job.peers.map((_, index) => index).filter((index) => ![leader, job.leader].includes(index));
		const [first, second] = late as [number, number];
		job.answers[first] = "silent";
		job.answers[second] = "silent";
		job.run();
		let told = 0;
		job.simulation.intercept((envelope) => {
			const { from, message } = envelope;
			if (from !== job.peer(leader) || message.kind !== "decision" || message.start === undefined)
				return undefined;
			if (message.generation !== 1) return undefined;
			// Each half hears of one of the two alone.
			const left = job.peer(told++ % 2 === 0 ? first : second);
			const participants = message.start.participants.filter(({ response }) => response.peer !== left);
			const start = { ...message.start, participants };
			const vote = { kind: "vote" as const, iteration: 0, value: startHash(start) };
			const signed = signStatement(job.keys[leader] as SigningKey, startSlot(job.proposal, 1), vote);
			return [
				{
					...envelope,
					message: { ...message, start, message: { ...message.message, statements: [signed] } },
				},
			];
		});
		job.respond(first);
		job.respond(second);
		job.run(job.simulation.nowMs + 120_000, () =>
			job.running.every((index) => job.participants(index)?.length === 7),
		);
		expect(told).toBeGreaterThan(1);
		expect(job.agreed.start.participants).toHaveLength(7);
	});

	// Spec: AGR-7
	test("holds only with all participants of the one before, unchanged, and a new one that meant this start", () => {
		const job = startedWithout(3);
		const { start: before } = job.agreed;
		job.respond(3);
		job.run(job.simulation.nowMs + 20_000, 1);
		const { start } = job.agreed;
		const rules = {
			proposal: job.proposal,
			electorate: { members: job.peers, corruption: 1 },
			minimumCohort: 3,
		};
		const isValid = (participants: JobStart["participants"], generation = 1) =>
			isValidStart(rules, { ...start, participants }, generation, before);
		expect(isValid(start.participants)).toBe(true);
		expect(isValid(before.participants)).toBe(false);
		expect(isValid(start.participants.slice(1))).toBe(false);
		expect(isValid(start.participants, 2)).toBe(false);
		const { jobId } = start;
		const [changed, ...rest] = start.participants;
		const nonce = changed!.reveal.nonce;
		const again = signReveal(job.proposal, job.keys[0] as SigningKey, { jobId, nonce, generation: 1 });
		expect(isValid([{ ...changed!, reveal: again }, ...rest])).toBe(false);
	});
});
