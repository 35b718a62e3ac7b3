import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { cohortTree, metaLeaf } from "#protocols/aggregation/cohort/cohort.ts";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import { type AggregationMessage, type SumValue, valueHash } from "#protocols/aggregation/index.ts";
import { proposalHash } from "#protocols/aggregation/proposal.ts";
import type { ProposalHeader, RosterHeader } from "#protocols/aggregation/wire/messages.ts";
import { signStatement } from "#protocols/aggregation/wire/statements.ts";
import {
	certificateOf,
	type SignedStatement,
	signStatement as signDecision,
} from "#protocols/decision/statements.ts";
import { encodeMembers } from "#protocols/memberSet.ts";
import { stepSlot } from "#protocols/training/certified.ts";
import {
	decodeTrainingMessage,
	type RoundResult,
	resultHash,
	type TrainingMessage,
} from "#protocols/training/index.ts";
import { keysForTests } from "../aggregation/cohortSimulation.ts";
import { JobSimulation } from "./jobSimulation.ts";

/** Changes what one member votes for; nothing where `change` gives nothing. */
function changeVotes(
	job: JobSimulation,
	index: number,
	change: (value: Uint8Array, to: number) => readonly SumValue[] | readonly Uint8Array[] | undefined,
): void {
	const key = job.keys[index] as SigningKey;
	job.simulation.intercept((envelope) => {
		const { from, to, message } = envelope;
		if (from !== key.peer || message.kind !== "sum" || message.message.kind !== "decision") return undefined;
		const { message: inner } = message.message;
		const [vote] = inner.statements;
		if (vote?.by !== key.peer || vote.statement.kind !== "vote") return undefined;
		const { iteration, value } = vote.statement;
		const slot = stepSlot(job.options[index] as (typeof job.options)[number], message.round);
		const values = change(value, job.peers.indexOf(to));
		if (values === undefined) return undefined;
		return values.map((other) => {
			const hash = other instanceof Uint8Array ? other : valueHash(other);
			const signed: SignedStatement = signDecision(key, slot, { kind: "vote", iteration, value: hash });
			const decision = {
				...message.message,
				message: { ...inner, statements: [signed] },
				values: other instanceof Uint8Array ? [] : [other],
			};
			return { ...envelope, message: { ...message, message: decision as typeof message.message } };
		});
	});
}

describe("a Byzantine coordinator", () => {
	test("that signs two rosters is noticed, and the round completes without trusting it", () => {
		const job = new JobSimulation({ members: 5, rounds: 2 });
		const liar = job.coordinator;
		const key = job.keys[liar] as SigningKey;
		let other: AggregationMessage | undefined;
		job.rewrite(liar, "roster", (message, to) => {
			if (to % 2 === 0) return message;
			const { sidPre } = message.header;
			other ??= {
				...message,
				header: signStatement<RosterHeader>(key, {
					kind: "roster",
					sidPre,
					rosterRoot: new Uint8Array(32).fill(9),
				}),
			};
			return other;
		});
		job.run();
		job.check();
		const codes = [...job.peers.keys()].flatMap((index) => job.faultCodes(index));
		expect(new Set(codes)).toContain("aggregation.bad_roster");
	});

	for (const members of [5, 7]) {
		// Spec: RND-5
		test(`that proposes two survivor sets to ${members} cannot get two results, nor stop the job`, {
			tags: "slow",
		}, () => {
			const job = new JobSimulation({ members, corruption: 1, rounds: 2, minimumSurvivors: 3 });
			const liar = job.coordinator;
			const key = job.keys[liar] as SigningKey;
			const honest = [...job.peers.keys()].filter((index) => index !== liar);
			const left = job.peer(honest[0] as number);
			const fooled = honest.slice(honest.length / 2);
			let fake: SumValue | undefined;
			job.rewrite(liar, "propose", (message, to) => {
				const { proposal, origin } = message.proposed;
				const metas = message.evidence.metas.filter(({ author }) => author !== left);
				const byAuthor = new Map(metas.map((meta) => [meta.author, meta]));
				const graph = cohortGraph([...job.peers], { graph: "complete" }, new Uint8Array(32));
				const changed = {
					...proposal,
					survivors: encodeMembers(graph.members, byAuthor.keys()),
					metaTree: cohortTree(graph, byAuthor, metaLeaf).root,
				};
				const { sidPre } = origin;
				const hash = proposalHash(sidPre, changed);
				const from = new Uint8Array(32);
				fake ??= { from, sum: { iteration: 0, proposalHash: hash } };
				if (!fooled.includes(to)) return message;
				const header = signStatement<ProposalHeader>(key, { kind: "proposal", sidPre, proposalHash: hash });
				return {
					...message,
					proposed: { proposal: changed, origin: header },
					evidence: { metas, proof: [] },
				};
			});
			let lies = 0;
			job.simulation.intercept(({ from, message }) => {
				if (from !== job.peer(liar) || message.kind !== "sum" || message.message.kind !== "decision")
					return undefined;
				const [value] = message.message.values;
				if (value !== undefined && fake !== undefined) fake = { ...fake, from: value.from };
				return undefined;
			});
			changeVotes(job, liar, (_, to) => {
				if (fake === undefined || !fooled.includes(to)) return undefined;
				lies++;
				return [fake];
			});
			job.run();
			const results = job.check();
			expect(results).toHaveLength(2);
			expect(lies).toBeGreaterThan(0);
			for (const { outcome } of results) expect(outcome).toBe("released");
		});
	}

	// Spec: CON-11
	test("that votes for two values is proven guilty, and changes nothing", () => {
		const job = new JobSimulation({ members: 5, rounds: 2 });
		const liar = job.coordinator;
		changeVotes(job, liar, (value) => [value, new Uint8Array(32).fill(6)]);
		job.run();
		job.check();
		const proofs = job.simulation
			.faults(job.peer((liar + 1) % 5))
			.filter(({ code, proof }) => code === "decision.equivocation" && proof);
		expect(proofs[0]?.peer).toBe(job.peer(liar));
		expect(proofs[0]?.evidence).toHaveLength(2);
	});

	// Spec: AGG-1, RND-2
	test("with another model gets nobody's input, is blamed and replaced, and follows in the end", () => {
		const liar = new JobSimulation({ members: 5 }).coordinator;
		const job = new JobSimulation({
			members: 5,
			rounds: 2,
			configure: (options, index) =>
				index === liar ? { ...options, initialState: new Uint8Array(80).fill(1) } : options,
		});
		job.run();
		const results = job.check();
		expect(results[0]?.survivors).not.toContain(job.peer(liar));
		expect(job.simulation.faults(job.peer((liar + 1) % 5))[0]).toMatchObject({
			peer: job.peer(liar),
			code: "aggregation.session_mismatch",
		});
	});

	// Spec: AGG-1
	test("that replays the messages of an earlier round changes nothing", () => {
		const job = new JobSimulation({ members: 5, rounds: 3 });
		const liar = job.coordinator;
		const old: { to: string; message: TrainingMessage; blob: Uint8Array | undefined }[] = [];
		job.simulation.intercept(({ from, to, message, blob }) => {
			if (from === job.peer(liar) && message.kind === "sum" && message.round === 0)
				old.push({ to, message, blob });
			return undefined;
		});
		let replayed = 0;
		job.onSend(
			"propose",
			() => {
				for (const { to, message, blob } of old) {
					replayed++;
					const again = { from: job.peer(liar), to, message, blob };
					job.simulation.inject(again);
					job.simulation.inject({ ...again, message: { ...message, round: 1 } as TrainingMessage });
				}
			},
			{ round: 1, from: liar },
		);
		job.run();
		for (const { outcome, attempt, survivors } of job.check())
			expect([outcome, attempt, survivors]).toEqual(["released", 0, job.peers]);
		expect(replayed).toBeGreaterThan(20);
	});
});

/** A running job, stopped in its second round, and one member to send lies to. */
function underWay(): { job: JobSimulation; liar: number; victim: number } {
	const job = new JobSimulation({ members: 5, rounds: 3 });
	job.run(
		60_000,
		() => job.results().length === 1 && job.running.every((index) => job.job(index).round === 1),
	);
	const liar = job.coordinator;
	return { job, liar, victim: (liar + 1) % 5 };
}

describe("forgeries", () => {
	// Spec: SIG-2, CON-8, RND-5, REC-1
	test("results without a quorum, of another round or job, or with borrowed signatures are refused", () => {
		const { job, liar, victim } = underWay();
		const name = job.options[0] as (typeof job.options)[number];
		const content: RoundResult = { ...(job.results()[0] as RoundResult), round: 1 };
		const next: SumValue = { from: resultHash(content) };
		const statement = { kind: "final", iteration: 0, value: valueHash(next) } as const;
		const signed = (signers: readonly SigningKey[], slot = stepSlot(name, 2), members = job.peers) => {
			const signatures = signers.map(
				(key, i) => [members[i] as string, signDecision(key, slot, statement).signature] as const,
			);
			return certificateOf(members, statement, new Map(signatures));
		};
		const forged = [
			signed(job.keys.slice(0, 2)),
			signed(job.keys, stepSlot(name, 1)),
			signed(job.keys, stepSlot({ ...name, jobId: "another job" }, 2)),
			signed([...job.keys].reverse()),
			signed(keysForTests(5, 99)),
		];
		for (const certificate of forged)
			job.simulation.inject({
				from: job.peer(liar),
				to: job.peer(victim),
				message: { kind: "certified", result: { content, proof: { next, certificate } } },
			});
		job.simulation.run({ untilMs: job.simulation.nowMs + 60 });
		expect(job.faultCodes(victim)).toEqual(forged.map(() => "training.bad_certificate"));
		job.run();
		job.check();
	});

	test("session messages that cannot be read are their sender's fault, and stop nothing", () => {
		const { job, liar, victim } = underWay();
		const body = new Uint8Array([1, 2, 3]);
		job.simulation.inject({
			from: job.peer(liar),
			to: job.peer(victim),
			message: { kind: "sum", round: 1, message: { kind: "session", iteration: 0, body } },
		});
		job.simulation.run({ untilMs: job.simulation.nowMs + 60 });
		expect(job.faultCodes(victim)).toEqual(["aggregation.malformed"]);
		job.run();
		job.check();
	});

	// Spec: CON-6, AGG-1
	test("an iteration that nobody gave the earlier ones up for is not joined", () => {
		const job = new JobSimulation({ members: 5, rounds: 1 });
		const liar = job.coordinator;
		let forged = 0;
		job.simulation.intercept((envelope) => {
			const { from, message } = envelope;
			if (message.kind !== "sum" || message.message.kind !== "session") return undefined;
			if (from !== job.peer(liar)) {
				expect(message.message.iteration).toBeLessThan(5);
				return undefined;
			}
			forged++;
			return [{ ...envelope, message: { ...message, message: { ...message.message, iteration: 5 } } }];
		});
		job.run();
		expect(forged).toBeGreaterThan(0);
		expect(job.check({ ignore: [liar] })[0]).toMatchObject({ outcome: "released", attempt: 1 });
	});

	// Spec: RND-6
	test("one that holds every sum to be lost at once voids nothing", () => {
		const liar = new JobSimulation({ members: 5 }).coordinator;
		const job = new JobSimulation({
			members: 5,
			rounds: 3,
			configure: (options, index) => (index === liar ? { ...options, voidAfterMs: 0 } : options),
		});
		job.rewrite(liar, "opening", () => null);
		job.run();
		for (const { outcome } of job.check()) expect(outcome).toBe("released");
	});

	// Spec: ENC-6
	test("a stranger is blamed for whatever it sends, and changes nothing", () => {
		const { job, victim } = underWay();
		const stranger = keysForTests(1, 77)[0] as SigningKey;
		for (const message of [
			{ kind: "sum", round: 1, message: { kind: "heartbeat", iteration: 9 } },
			{ kind: "status", round: 1, from: new Uint8Array(32), asks: true },
			{ kind: "state_request", hash: new Uint8Array(32) },
		] as const)
			job.simulation.inject({ from: stranger.peer, to: job.peer(victim), message });
		job.simulation.run({ untilMs: job.simulation.nowMs + 60 });
		expect(job.faultCodes(victim)).toEqual(["training.stranger", "training.stranger", "training.stranger"]);
		job.run();
		job.check();
	});
});

describe("malformed messages", () => {
	// Spec: ENC-2
	test("are refused at the boundary with one error, whatever the bytes", async () => {
		await fc.assert(
			fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
				try {
					decodeTrainingMessage(bytes);
				} catch (error) {
					return error instanceof AlthingError && error.code === "training.malformed";
				}
				return true;
			}),
			{ numRuns: 500 },
		);
	});

	// Spec: ENC-2
	test("a well-formed encoding of something else is named", () => {
		const bytes = encodeCanonical({ kind: "state_request", hash: new Uint8Array(3) });
		expect(() => decodeTrainingMessage(bytes)).toThrow(/malformed at hash/);
	});
});

describe("several jobs side by side", () => {
	// Spec: SIG-2
	test("messages of one job delivered to another of the same participants touch nothing", () => {
		const first = new JobSimulation({ members: 5, rounds: 2, jobId: "first" });
		const seen: { from: string; to: string; message: TrainingMessage; blob?: Uint8Array | undefined }[] = [];
		first.simulation.intercept((envelope) => {
			seen.push(envelope);
			return undefined;
		});
		first.run();
		const results = first.check();
		const second = new JobSimulation({ members: 5, rounds: 2, jobId: "second" });
		for (const [k, envelope] of seen.entries())
			second.simulation.at(Math.floor(k / 2), () => second.simulation.inject(envelope));
		second.run();
		const others = second.check();
		for (const { outcome, jobId } of others) expect([outcome, jobId]).toEqual(["released", "second"]);
		expect(resultHash(others[0] as RoundResult)).not.toEqual(resultHash(results[0] as RoundResult));
	});
});
