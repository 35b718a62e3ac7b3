/**
 * Runs the acceptance attacks through real sessions, and compares each round's input validation with the same
 * rule in plaintext.
 */

import { medianOf } from "../../crypto/aggregation/orderStatistics.ts";
import { parameterCount } from "../../src/learning/model.ts";
import { nextNormBound } from "../../src/techniques/training/robustness/runningBound.ts";
import { norm, type Vectors } from "../../src/techniques/training/robustness/vectors.ts";
import type { AttackName } from "../../testnet/attacks/vectorAttacks.ts";
import type { Table } from "../bench.ts";
import type { Defence } from "./defences.ts";
import { ProtocolRounds } from "./protocolRounds.ts";
import { simulate } from "./simulation.ts";
import { DIGITS, deal, type Task } from "./task.ts";

const ROUNDS = 40;
const SEED = 1;
const ATTACKS = ["none", "garbage", "sign_flip", "alie"] as const satisfies readonly AttackName[];
type Row = Record<string, string | number>;

/**
 * The first bound, as a multiple of the median honest norm of the first round. In that round, a momentum of
 * 0.9 holds only a tenth of a gradient.
 */
const FIRST_BOUND = 15;

/** The result of comparing every round of a training run. */
interface Comparison {
	equal: number;
	/**
	 * The largest difference between two means, in half units of the encoding. Rounding accounts for at most 1.
	 */
	furthest: number;
}

/** @param quick runs only a few rounds, as a smoke test */
export function protocolPart(quick: boolean): Table & { readonly failed: number } {
	const task: Task = { ...DIGITS, rounds: quick ? 2 : ROUNDS };
	const rows: Row[] = [];
	let failed = 0;
	for (const attack of ATTACKS) {
		const measured = attacked(attack, task);
		rows.push(...measured.rows);
		failed += measured.failed;
	}
	const title = `digits through real sessions, ${task.attackers} attackers among ${task.sites} participants, ${task.rounds} rounds: protocol compared with the plaintext rule`;
	return { title, rows, failed };
}

/** One attack against the plain mean and against the norm bound. */
function attacked(attack: AttackName, task: Task): { readonly rows: Row[]; readonly failed: number } {
	const plain = simulate({ task, attack, defence: "mean", seed: SEED });
	const comparison: Comparison = { equal: 0, furthest: 0 };
	const before = process.cpuUsage();
	const defence = throughProtocol(attack, task, comparison);
	const outcome = simulate({ task, attack, defence: "norm_bound", seed: SEED }, defence);
	const { user, system } = process.cpuUsage(before);
	const rows: Row[] = [
		{ mode: "plain mean, in the clear", attack, ...percents(plain) },
		{
			mode: "norm_bound",
			attack,
			...percents(outcome),
			"rounds equal": `${comparison.equal} of ${task.rounds}`,
			"furthest, of rounding": comparison.furthest.toFixed(2),
			"CPU s": ((user + system) / 1e6).toFixed(0),
		},
	];
	return { rows, failed: comparison.equal < task.rounds ? 1 : 0 };
}

function percents(outcome: ReturnType<typeof simulate>) {
	const share = (part: number) => (100 * part).toFixed(0);
	return {
		"accuracy %": (100 * outcome.accuracy).toFixed(1),
		"attackers / honest left out %": `${share(outcome.attackersExcluded)} / ${share(outcome.honestExcluded)}`,
	};
}

/**
 * Aggregates each round in real sessions. All participants satisfy the bound, except attackers that send
 * garbage.
 */
function throughProtocol(attack: AttackName, task: Task, comparison: Comparison): Defence {
	const { sites, attackers } = task;
	const length = parameterCount(deal(task, SEED).model);
	let rounds: ProtocolRounds | undefined;
	let firstBound = 0;
	let bound = 0;
	return (vectors) => {
		if (rounds === undefined) {
			bound = firstBound = FIRST_BOUND * medianOf(vectors.slice(attackers).map(norm));
			rounds = new ProtocolRounds({ sites, attackers, length, firstBound, seed: SEED });
		}
		const sent: Vectors = vectors.map((vector, index) =>
			attack === "garbage" && index < attackers ? vector : clippedTo(vector, bound),
		);
		const { protocol, clear } = rounds.run(sent, bound);
		const same = protocol.survivors.join() === clear.survivors.join();
		const off = same
			? furthest(protocol.aggregate, clear.aggregate) / rounds.rounding
			: Number.POSITIVE_INFINITY;
		comparison.furthest = Math.max(comparison.furthest, off);
		if (off <= 1 + 1e-6) comparison.equal++;
		bound = nextNormBound(protocol.norms, bound, firstBound);
		const excluded = [...vectors.keys()].filter((index) => !protocol.survivors.includes(index));
		return { aggregate: protocol.aggregate, excluded };
	};
}

function clippedTo(vector: Float64Array, bound: number): Float64Array {
	const length = norm(vector);
	return length > bound ? vector.map((value) => (value * bound) / length) : vector;
}

function furthest(one: Float64Array, other: Float64Array): number {
	return one.reduce((most, value, i) => Math.max(most, Math.abs(value - other[i]!)), 0);
}
