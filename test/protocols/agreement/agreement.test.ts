import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { decodeAgreementMessage, startBeacon, startHash } from "#protocols/agreement/index.ts";
import {
	commitmentTo,
	type JobStart,
	signAbort,
	signResponse,
	signReveal,
} from "#protocols/agreement/messages.ts";
import { startSlot } from "#protocols/agreement/validity.ts";
import { decodeWriteAhead, encodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { type DecisionMessage, type SignedStatement, signStatement } from "#protocols/decision/index.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

const said = (...statements: SignedStatement[]): DecisionMessage => ({
	iteration: 0,
	asks: false,
	statements,
	certificates: [],
});

/** Every running member started the same job with the same participants; nobody contradicted itself. */
function expectOneStart(job: AgreementSimulation, participants?: readonly number[]): void {
	expect(job.agreed.generation).toBe(0);
	if (participants !== undefined) expect(job.participants(job.running[0] as number)).toEqual(participants);
}

/** The iteration that decided the first start. */
function iterationOf(job: AgreementSimulation): number | undefined {
	const { certificate } = job.agreed;
	return "statement" in certificate ? certificate.statement.iteration : undefined;
}

describe("a proposed job", () => {
	for (const members of [3, 5, 7, 12]) {
		// Spec: AGR-2, AGR-6
		test(`starts with all ${members} members when all accept, under a beacon of all their nonces`, () => {
			const job = new AgreementSimulation({ members });
			job.run();
			expectOneStart(job, [...job.peers.keys()]);
			const { start } = job.started(0) as { start: JobStart };
			const changed = structuredClone(start);
			(changed.participants[1] as JobStart["participants"][number]).reveal.nonce[0]! ^= 1;
			expect(startBeacon(changed)).not.toEqual(startBeacon(start));
		});
	}

	// Spec: AGR-2
	test.each(["accept", "refuse"] as const)("gets no second response after %s", (answer) => {
		const job = new AgreementSimulation({ answers: [answer, "silent", "silent", "silent", "silent"] });
		job.run(500);

		expect(job.agreement(0).isOpen).toBe(true);
		expect(job.agreement(0).respond(answer === "refuse", "", job.simulation.nowMs)).toEqual({});
	});

	test("starts without those who refuse, and tells why they did", () => {
		const job = new AgreementSimulation({ answers: ["accept", "refuse"] });
		job.run();
		expectOneStart(job, [0, 2, 3, 4]);
		expect(job.agreement(0).responses.find(({ accept }) => !accept)?.reason).toBe("by policy: refuse");
	});

	// Spec: AGR-3
	test.each([
		{ accept: true, before: 2, reveals: false },
		{ accept: true, before: 3, reveals: true },
		{ accept: false, before: 4, reveals: false },
	])(
		"answered with $accept after $before acceptances draws the nonce: $reveals",
		({ accept, before, reveals }) => {
			const answers = [0, 1, 2, 3, 4].map((index) => (index < before ? "accept" : "silent"));
			const job = new AgreementSimulation({ answers });
			job.run(500);

			const { send = [] } = job.agreement(4).respond(accept, "", job.simulation.nowMs);
			expect(send.some(({ message }) => message.kind === "reveal")).toBe(reveals);
		},
	);

	test("shortens a long reason, so that the refusal arrives and survives a restart", () => {
		const job = new AgreementSimulation({ answers: ["accept", "silent"] });
		job.run(500);
		job.respond(1, false, `x${"🧊".repeat(400)}`);
		job.run();
		job.simulation.crash(job.peer(1));
		job.restart(1);
		for (const index of [0, 1]) {
			const refusal = job.agreement(index).responses.find(({ accept }) => !accept);
			expect(refusal?.reason).toBe(`x${"🧊".repeat(249)}`);
		}
	});

	test("reads a long reason that an earlier release wrote to the journal", () => {
		const { proposal, keys } = new AgreementSimulation();
		const nonce = new Uint8Array(32);
		const refusal = { jobId: "ab".repeat(16), accept: false, commitment: nonce, reason: "x".repeat(1000) };
		const response = signResponse(proposal, keys[1] as SigningKey, refusal);
		const record = { kind: "response", response, nonce } as const;
		expect(decodeWriteAhead(encodeWriteAhead(record))).toMatchObject({
			response: { reason: refusal.reason },
		});
	});

	// Spec: AGR-8
	test("does not start when too many refuse", () => {
		const job = new AgreementSimulation({ answers: ["accept", "refuse", "refuse"] });
		job.run(20_000);
		for (const index of job.running) {
			expect(job.started(index)).toBeUndefined();
			expect(job.outputs(index, "refused")).toMatchObject([
				{ reason: expect.stringContaining("2 members refused") },
			]);
		}
	});

	// Spec: AGR-4
	test("does not start below the charter's smallest cohort", () => {
		const job = new AgreementSimulation({ minimumCohort: 5, answers: ["accept", "refuse"] });
		job.run(20_000);
		for (const index of job.running) expect(job.outputs(index, "refused")).toHaveLength(1);
	});

	test("waits for a person's answer as long as it takes, and then starts at once", () => {
		const job = new AgreementSimulation({ answers: ["silent", "silent"] });
		job.run(600_000);
		for (const index of job.running) expect(job.started(index)).toBeUndefined();
		for (const index of [0, 1]) job.respond(index);
		job.run(610_000);
		expectOneStart(job, [0, 1, 2, 3, 4]);
		expect(iterationOf(job)).toBe(0);
	});
});

describe("failures", () => {
	test("a silent leader is passed over", () => {
		const job = new AgreementSimulation({ absent: (leader) => [leader] });
		job.run();
		expectOneStart(job);
		expect(iterationOf(job)).toBe(1);
		expect(job.participants(job.running[0] as number)).not.toContain(job.leader);
	});

	test("a leader that dies when its proposal has reached two", () => {
		const job = new AgreementSimulation();
		let reached = 0;
		job.simulation.intercept(({ from, message }) => {
			if (from !== job.peer(job.leader) || message.kind !== "decision") return undefined;
			if (reached === 0) job.simulation.at(job.simulation.nowMs, () => job.simulation.crash(from));
			return reached++ < 2 ? undefined : [];
		});
		job.run();
		expectOneStart(job);
	});

	// Spec: CON-7
	test("a leader that shows the notarization to one alone, and dies", () => {
		const job = new AgreementSimulation();
		let shown: string | undefined;
		job.simulation.intercept(({ from, to, message }) => {
			if (from !== job.peer(job.leader) || message.kind !== "decision") return undefined;
			if (message.message.certificates.length === 0) return undefined;
			job.simulation.at(job.simulation.nowMs, () => job.simulation.crash(from));
			shown ??= to;
			return to === shown ? undefined : [];
		});
		job.run();
		expect(shown).toBeDefined();
		expectOneStart(job, [...job.peers.keys()]);
	});

	test("one withheld reveal excludes the withholder and nobody else", () => {
		const job = new AgreementSimulation();
		const withholder = (job.leader + 1) % 5;
		job.simulation.intercept(({ from, message }) =>
			message.kind === "reveal" && from === job.peer(withholder) ? [] : undefined,
		);
		job.run();
		expectOneStart(job);
		expect(job.participants(0)).toHaveLength(4);
		expect(job.participants(0)).not.toContain(withholder);
	});

	test("a partition: no side of three or two starts; after it, one start", () => {
		const job = new AgreementSimulation();
		job.simulation.partition([job.peers.slice(0, 3), job.peers.slice(3)]);
		job.run(60_000);
		for (const index of job.running) expect(job.started(index)).toBeUndefined();
		job.simulation.heal();
		job.run(job.simulation.nowMs + 60_000);
		expectOneStart(job);
	});

	for (const kind of ["response", "reveal", "decision"] as const) {
		// Spec: AGR-2, DUR-3
		test(`everybody killed and restarted at the first ${kind}`, () => {
			const job = new AgreementSimulation();
			let killed = false;
			job.simulation.intercept(({ message }) => {
				if (message.kind === kind && !killed) {
					killed = true;
					job.simulation.at(job.simulation.nowMs, () => {
						for (const peer of job.peers) job.simulation.crash(peer);
						for (const index of job.peers.keys()) job.restart(index);
					});
				}
				return undefined;
			});
			job.run();
			expect(killed).toBe(true);
			expectOneStart(job);
		});
	}

	for (const seed of [1, 2, 3]) {
		test(`a tenth of all messages lost (seed ${seed})`, () => {
			const job = new AgreementSimulation({ seed, lossProbability: 0.1 });
			job.run(300_000);
			expectOneStart(job);
		});
	}
});

describe("the submitter's abort", () => {
	// Spec: AGR-9, DUR-3
	test("ends the job for everybody, and for who comes later; a restart remembers it", () => {
		const job = new AgreementSimulation({ answers: ["silent", "silent"], absent: () => [4] });
		job.run(5000);
		job.simulation.perform(job.peer(0), job.agreement(0).abort("wrong data set"));
		job.run(6000, () => false);
		job.restart(4);
		job.simulation.crash(job.peer(2));
		job.restart(2);
		job.run(12_000, () => false);
		for (const index of job.peers.keys()) {
			expect(job.agreement(index).aborted?.reason).toBe("wrong data set");
			expect(job.outputs(index, "aborted")[0]).toMatchObject({ by: job.peer(0) });
		}
	});

	// Spec: SIG-4, AGR-9
	test("is nobody else's: not by call, not forged in the submitter's name, not for another job", () => {
		const job = new AgreementSimulation({ answers: ["silent", "silent"] });
		job.run(1000);
		expect(job.agreement(1).abort("mine")).toEqual({});
		const { jobId } = job.agreement(0);
		const [submitter, other] = job.keys as [SigningKey, SigningKey];
		const own = signAbort(job.proposal, other, { jobId, reason: "no" });
		const forged = [
			own,
			{ ...own, by: submitter.peer },
			signAbort(job.proposal, submitter, { jobId: "0".repeat(32), reason: "no" }),
		];
		for (const abort of forged)
			job.simulation.inject({ from: other.peer, to: job.peer(2), message: { kind: "abort", abort } });
		job.run(2000, () => false);
		expect(job.agreement(2).aborted).toBeUndefined();
		expect(job.simulation.faults(job.peer(2)).map(({ peer, code }) => [peer, code])).toEqual(
			forged.map(() => [other.peer, "agreement.forged"]),
		);
	});
});

describe("forgeries", () => {
	// Spec: SIG-4
	test("responses, reveals, ballots and strangers are blamed and ignored", () => {
		const job = new AgreementSimulation({ answers: ["accept", "silent", "silent", "silent", "silent"] });
		job.run(1000, () => false);
		const { jobId } = job.agreement(0);
		const [, liar, victim] = job.keys as [SigningKey, SigningKey, SigningKey];
		const response = signResponse(job.proposal, liar, {
			jobId,
			accept: true,
			commitment: commitmentTo(jobId, liar.peer, new Uint8Array(32)),
			reason: "",
		});
		const stranger = keysForTests(1, 50)[0] as SigningKey;
		const send = (message: Parameters<typeof job.simulation.inject>[0]["message"], from = liar.peer) =>
			job.simulation.inject({ from, to: victim.peer, message });
		send({ kind: "response", response: { ...response, peer: job.peer(3) } });
		send({ kind: "response", response });
		send({
			kind: "reveal",
			reveal: signReveal(job.proposal, liar, { jobId, nonce: new Uint8Array(32).fill(1) }),
		});
		const skip = signStatement(liar, startSlot(job.proposal, 0), { kind: "skip", iteration: 0 });
		send({ kind: "decision", generation: 0, message: said({ ...skip, by: job.peer(3) }) });
		send({ kind: "proposal", proposal: job.proposal, generation: 0 }, stranger.peer);
		job.run(job.simulation.nowMs + 200, () => false);
		expect(
			job.simulation
				.faults(victim.peer)
				.map(({ code }) => code)
				.sort(),
		).toEqual(["agreement.forged", "agreement.forged", "agreement.stranger", "decision.bad_statement"]);
		expect(
			job
				.agreement(2)
				.responses.map(({ peer }) => peer)
				.sort(),
		).toEqual([job.peer(0), job.peer(1)].sort());
	});

	// Spec: AGR-4
	test("a start that leaves out acceptances, or that another than the leader proposes, gets no vote", () => {
		const job = new AgreementSimulation();
		job.run();
		const real = job.started(0) as { start: JobStart };
		const again = new AgreementSimulation({ answers: ["silent", "silent"] });
		again.run(1000, () => false);
		const leader = again.keys[again.leader] as SigningKey;
		const usurper = again.keys[(again.leader + 1) % 5] as SigningKey;
		const victim = again.peer((again.leader + 2) % 5);
		const short = { ...real.start, participants: real.start.participants.slice(0, 3) };
		for (const [signer, start] of [
			[usurper, real.start],
			[leader, short],
		] as const) {
			const vote = { kind: "vote" as const, iteration: 0, value: startHash(start) };
			const message = said(signStatement(signer, startSlot(again.proposal, 0), vote));
			again.simulation.inject({
				from: signer.peer,
				to: victim,
				message: { kind: "decision", generation: 0, message, start },
			});
		}
		again.run(1200, () => false);
		const votes = again.simulation
			.durable(victim)
			.map(decodeWriteAhead)
			.filter(({ kind }) => kind === "decision");
		expect(votes).toEqual([]);
		expect(again.simulation.faults(victim)).toMatchObject([
			{ peer: leader.peer, code: "agreement.bad_start" },
		]);
	});

	// Spec: CON-11
	test("a leader that proposes two starts gets at most one, and is proven guilty", () => {
		const job = new AgreementSimulation({ members: 7 });
		const { leader } = job;
		const fooled = job.peers.filter((_, index) => index !== leader).slice(0, 3);
		job.simulation.intercept((envelope) => {
			const { from, to, message } = envelope;
			if (from !== job.peer(leader) || message.kind !== "decision" || !fooled.includes(to)) return undefined;
			if (message.start === undefined) return undefined;
			const start = { ...message.start, participants: message.start.participants.slice(0, 6) };
			const vote = { kind: "vote" as const, iteration: 0, value: startHash(start) };
			const two = said(signStatement(job.keys[leader] as SigningKey, startSlot(job.proposal, 0), vote));
			return [{ ...envelope, message: { ...message, start, message: two } }];
		});
		job.run();
		expectOneStart(job);
		const proofs = job.peers.flatMap((peer) => job.simulation.faults(peer).filter(({ proof }) => proof));
		expect(proofs.length).toBeGreaterThan(0);
		for (const { peer, code } of proofs)
			expect([peer, code]).toEqual([job.peer(leader), "decision.equivocation"]);
	});

	// Spec: SIG-4, AGR-1
	test("a proposal that its submitter did not sign is not even asked about", () => {
		const job = new AgreementSimulation();
		const { proposal } = job;
		(proposal.signature as Uint8Array)[0]! ^= 1;
		job.run(1000);
		expect(job.outputs(0, "proposed")).toEqual([]);
		expect(job.simulation.faults(job.peer(0))[0]?.code).toBe("agreement.forged_proposal");
	});

	// Spec: ENC-2
	test("bytes that are no message raise one error, whatever they are", async () => {
		await fc.assert(
			fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
				try {
					decodeAgreementMessage(bytes);
				} catch (error) {
					return error instanceof AlthingError && error.code === "agreement.malformed";
				}
				return true;
			}),
			{ numRuns: 500 },
		);
	});
});

describe("the federation's key", () => {
	const key = new Uint8Array(32).fill(6);

	// Spec: AGR-6
	test("gives the beacon of a job's start, when there is one", () => {
		const job = new AgreementSimulation({ beaconKey: () => key });
		job.run();
		expectOneStart(job, [0, 1, 2, 3, 4]);
		expect(job.agreed.start.beaconKey).toEqual(key);
		expect(iterationOf(job)).toBe(0);
	});

	test("that arrives after the leader proposed a start without it costs no timeout", () => {
		const { leader } = new AgreementSimulation();
		let hasProposed = false;
		const job = new AgreementSimulation({
			beaconKey: (index) => (index === leader && !hasProposed ? undefined : key),
		});
		job.simulation.intercept(({ message }) => {
			hasProposed ||= message.kind === "decision";
			return undefined;
		});
		job.run();
		expect(job.agreed.start.beaconKey).toEqual(key);
		expect(iterationOf(job)).toBe(1);
		expect(job.simulation.nowMs).toBeLessThan(2000);
	});

	// Spec: AGR-6
	test("is not left out by a leader that would rather choose whose nonces count", () => {
		const { leader } = new AgreementSimulation();
		const job = new AgreementSimulation({ beaconKey: (index) => (index === leader ? undefined : key) });
		job.run();
		expect(job.agreed.start.beaconKey).toEqual(key);
		expect(iterationOf(job)).toBeGreaterThan(0);
	});
});
