/** Keeps a job or a query within the epsilon that it states. Its plan may calibrate too little noise and charge honestly for it. */
import { AlthingError } from "#crypto/error.ts";
import { composed, type Leaf, leavesOf, type PrivacyEvent } from "../accounting/events.ts";
import { gaussianNoiseMultiplier } from "../accounting/gaussian.ts";
import type { Guarantee } from "../budget/composition.ts";
import { PARTITIONS, type Partition } from "../budget/records.ts";
import { eventKey } from "../budget/spending.ts";
import type { Stated, TightQuery } from "../budget/statement.ts";
import { type ChargeUnit, partitionsOf } from "../budget/units.ts";
import { DELTA_RESERVE } from "../slack.ts";
import { dominates } from "./coverage.ts";
import { type Draw, type Setting, slackIn } from "./draws.ts";

interface StatedCost extends ChargeUnit {
	readonly partition: Partition;
	readonly event: PrivacyEvent;
	readonly stated?: PrivacyEvent | undefined;
}

type Accountant = (queries: readonly TightQuery[]) => Promise<readonly Stated[]>;

/** A plan may have been calibrated by a formula, which the accountant's upper bound exceeds by its tolerance. */
const TOLERANCE = 1.001;
/** Stands in for a delta of 0, which the accountant does not take. */
const PURE_DELTA = 1e-10;
/** Plans keep each partition's slack within the reserve, and this count can add up both. */
const MAX_SLACK_SHARE = 2 * DELTA_RESERVE;

/** What one plan may still charge. It counts a round once, because the ledger reports a round that is paid twice. */
export class Allowance {
	readonly #promise: Guarantee;
	readonly #account: Accountant;
	/** These two have an entry for each partition. */
	readonly #total: readonly PrivacyEvent[];
	readonly #spent = PARTITIONS.map(() => new Map<string, Leaf>());
	readonly #rounds = new Set<number>();
	#isTotalChecked = false;
	#slack = 0;

	/** @param total what the plan says that all rounds cost */
	constructor(promise: Guarantee, total: readonly StatedCost[], account: Accountant) {
		this.#promise = promise;
		this.#account = account;
		this.#total = byPartition(total);
	}

	/**
	 * Counts a round.
	 * @param slack from {@link samplerSlack}
	 * @throws AlthingError `privacy.unpaid` if the total or the rounds so far exceed the job's epsilon or delta
	 */
	async spend(round: number, costs: readonly StatedCost[], slack = 0): Promise<void> {
		if (!this.#isTotalChecked) await this.#requireWithin(this.#total);
		this.#isTotalChecked = true;

		if (!this.#rounds.has(round)) {
			for (const [i, event] of byPartition(costs).entries()) addLeaves(this.#spent[i]!, event);
			this.#slack += slack;
		}
		this.#rounds.add(round);
		if (!(this.#slack <= MAX_SLACK_SHARE * this.#promise.delta)) throw aboveStated("delta");

		// The accountant is slow, and is not needed while the rounds are a part of the total.
		const spent = this.#spent.map((leaves) => composed(...leaves.values()));
		await this.#requireWithin(spent.filter((event, i) => !dominates([this.#total[i]!], [event])));
	}

	async #requireWithin(events: readonly PrivacyEvent[]): Promise<void> {
		const { epsilon, delta } = this.#promise;
		const costly = events.filter((event) => leavesOf(event, 1).length > 0);
		const answers = await this.#account(costly.map((event) => ({ event, delta: delta || PURE_DELTA })));
		if (!answers.every((answer) => answer.epsilon <= epsilon * TOLERANCE)) throw aboveStated("epsilon");
	}
}

/**
 * The limit for a single release. Its Gaussian or Laplace noise has a formula, so it needs neither the accountant nor its
 * tolerance, and a pure epsilon stays pure.
 * @throws AlthingError `privacy.unpaid` if the event costs more than the guarantee
 */
export function requireAsStated(
	event: PrivacyEvent,
	{ epsilon, delta }: { readonly epsilon: number; readonly delta?: number | undefined },
): void {
	const isAsStated =
		event.kind === "gaussian" && delta !== undefined
			? event.noiseMultiplier >= gaussianNoiseMultiplier(epsilon, delta)
			: laplaceEpsilon(event) <= epsilon * (1 + 2 ** -40);
	if (!isAsStated) throw aboveStated("epsilon");
}

function laplaceEpsilon(event: PrivacyEvent): number {
	if (event.kind === "selfComposed") return event.count * laplaceEpsilon(event.event);
	return event.kind === "discreteLaplace" ? event.sensitivity / event.scale : Number.POSITIVE_INFINITY;
}

/** Returns the delta that inexact noise and oversized samples add at the job's own epsilon. An account is charged more. */
export function samplerSlack(draws: readonly Draw[], setting: Setting): number {
	const { epsilon = 0 } = setting.promise ?? {};
	return Math.max(...PARTITIONS.map((partition) => slackIn(partition, draws, setting, epsilon)));
}

function aboveStated(limit: keyof Guarantee): AlthingError {
	return new AlthingError(
		"privacy.unpaid",
		`Nothing was released, because the analysis would cost more than the ${limit} that it states. This is a bug in the technique; please report it.`,
	);
}

function byPartition(costs: readonly StatedCost[]): PrivacyEvent[] {
	return PARTITIONS.map((partition) => {
		const leaves = new Map<string, Leaf>();
		for (const cost of costs)
			if (partitionsOf(cost).includes(partition)) addLeaves(leaves, cost.stated ?? cost.event);
		return composed(...leaves.values());
	});
}

function addLeaves(leaves: Map<string, Leaf>, event: PrivacyEvent): void {
	for (const leaf of leavesOf(event, 1)) {
		const key = eventKey(leaf.event);
		if (leaf.count > 0) leaves.set(key, { ...leaf, count: leaf.count + (leaves.get(key)?.count ?? 0) });
	}
}
