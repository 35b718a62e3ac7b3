/**
 * Charges the privacy budget for each contribution before it leaves the node, and settles the charge once the
 * round's outcome is certain. This file joins the worker that computes a contribution, the ledger, and the
 * protocol that sends it.
 *
 * A contribution passes through three stages:
 *
 * 1. {@link RoundCharges.hold} registers the noised value, which is still opaque, and assigns its charge ID.
 * 2. {@link RoundCharges.release} checks that the plan's charges cover the noise that was actually drawn,
 *    writes them durably, and only then returns the value. The charges are now *held*, and count in full.
 * 3. {@link RoundCharges.settle} makes the charges *final* if the contribution was in the released sum, and
 *    refunds the attempts that can never be unmasked. A job whose guarantee does not rely on masks gets no
 *    refunds.
 *
 * Sending the same contribution in another attempt costs nothing, because a round unmasks at most one sum.
 * Fresh noise needs a new charge, except in some jobs after this node's own restart. Published privacy
 * filters refund nothing. The refunds here rest on secure aggregation, and so on its cryptography and on the
 * bound f. A crash can waste budget, but never lets it be spent twice.
 *
 * All of a job's charges together stay within its plan (hardLimit.ts).
 *
 * The rules are in docs/reference/protocol/charging.md, and step 6 of docs/explanation/privacy-theorem.md has
 * the argument.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { isPrivateWithoutMasks } from "#src/jobs/smallSums.ts";
import type { ForeseenTask } from "#src/jobs/sumRounds.ts";
import { type ChargeRequest, type ChargeView, isFree } from "#src/privacy/budget/charges.ts";
import { chargesReleased, chargesToRefund, isStanding, STANDING } from "#src/privacy/budget/settlement.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { Allowance, samplerSlack } from "#src/privacy/kernel/allowance.ts";
import { requireCovered, withSlack } from "#src/privacy/kernel/coverage.ts";
import { misuse } from "#src/privacy/kernel/custody.ts";
import { type Draw, type Setting, samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import type { Noised, Released } from "#src/privacy/kernel/opaque.ts";
import { fitsPlan } from "#src/privacy/kernel/plannedCharges.ts";
import { sealByProtocol, unseal } from "#src/privacy/kernel/sealing.ts";
import { MAX_SAMPLER_DISTANCE } from "#src/privacy/slack.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets } from "../../data/datasets.ts";
import { chargedTo } from "../../data/deliveries/selection.ts";
import { type RegisteredDataset, splitIdOf } from "../../data/registered.ts";
import { markOmitted, mayOmitRecords, mayShareCharge, refuseBeyondLimit } from "./hardLimit.ts";
import type { LocalStates, SettledRound } from "./localStates.ts";
import {
	type ChargedJob,
	chooseSamplerDistance,
	isNoiseAlone,
	listChargeRequests,
	settingOf,
} from "./roundCosts.ts";

export type { ChargedJob };

/** A contribution that has been computed, but not yet charged. */
export interface Contribution {
	readonly output: Noised<unknown>;
	/** The index of the plan's noise level. Defaults to 0. */
	readonly level?: number | undefined;
	/**
	 * With correlated noise, the names of the participations that the contribution contains. Each is charged
	 * once.
	 */
	readonly participations?: readonly string[] | undefined;
	/** The private state to commit if the contribution is summed. */
	readonly own?: Uint8Array | undefined;
}

interface HeldContribution extends Omit<Contribution, "output"> {
	readonly chargeId: string;
	readonly draws: readonly Draw[];
	/** The registration of the dataset whose records it contains. */
	readonly source: RegisteredDataset | undefined;
	/** The participations that this contribution's charge pays for. They are the same for every attempt. */
	pays?: readonly string[];
}

interface RoundChargesOptions {
	readonly self: { readonly peer: PeerId };
	readonly budgets: Budgets;
	readonly datasets?: Pick<Datasets, "get">;
	readonly siteStates: LocalStates;
	/** Returns the registration of the dataset that a job last read. */
	readonly getDatasetInUse?: (jobId: string) => RegisteredDataset | undefined;
}

const PAY_TWICE =
	"If the job is waiting for this node's contribution, either abort the job, or resume it to compute the round again.";

export class RoundCharges {
	readonly #options: RoundChargesOptions;
	/** Keyed by output, because a round may be computed several times, and the protocol chooses which result it sends. */
	readonly #held = new WeakMap<Noised<unknown>, HeldContribution>();
	/** The last contribution that was charged, by job and round. */
	readonly #charged = new Map<string, HeldContribution>();
	/** For each job, the names of the participations that are already charged. */
	readonly #paid = new Map<string, Set<string>>();
	/** For each job, the IDs of the samples in its contributions. */
	readonly #samples = new Map<string, Set<string>>();
	/** The kernel's check that a job's rounds stay within the job's own epsilon, by plan. */
	readonly #allowances = new WeakMap<JobPlan, Allowance>();

	/** For each job, the latest contribution that was charged since its run opened. */
	readonly #latest = new Map<string, { readonly round: number; readonly contribution: HeldContribution }>();

	constructor(options: RoundChargesOptions) {
		this.#options = options;
	}

	/**
	 * Registers a computed contribution, so that {@link release} can pay for it. Nothing is charged yet.
	 * @throws AlthingError `privacy.misuse` if an earlier contribution used the same sample, because
	 *   amplification by sampling needs a fresh one each time
	 */
	hold(job: ChargedJob, round: number, { output, level, participations, own }: Contribution): void {
		const { draws } = unseal(output);
		const ids = draws.flatMap((draw) => (draw.kind === "gaussian" && draw.mechanism.sampleId) || []);
		const used = this.#samples.get(job.jobId) ?? new Set();
		if (ids.some((id) => used.has(id))) throw misuse("a sample was used for two contributions");
		for (const id of ids) this.#samples.set(job.jobId, used.add(id));

		const earlier = isNoiseAlone(job, draws) ? undefined : this.#chargedBefore(job, round);
		const chargeId = earlier ?? `${job.jobId}/${round}/${toHex(randomBytes(8))}`;
		const source = this.#options.getDatasetInUse?.(job.jobId);
		this.#held.set(output, { chargeId, draws, level, participations, own, source });
	}

	/**
	 * Refuses an unpaid contribution whose dataset has since been replaced by other records. The ledger would charge it
	 * to the new train/test split, in which a record that it contains may be on the other side.
	 * @throws AlthingError `data.changed`
	 */
	#requireSameSplit({ jobId, spec }: ChargedJob, round: number, held: HeldContribution | undefined): void {
		const { source, pays } = held ?? {};
		if (source === undefined || pays !== undefined || traitsOf(spec).promise === undefined) return;
		const now = this.#options.datasets?.get(spec.data.set, jobId) ?? source;
		if (now.addedAt !== source.addedAt && splitIdOf(now) !== splitIdOf(source))
			throw refuseReplacedDataset(spec.data.set, round);
	}

	/**
	 * Makes a copy of a registered output count as the same contribution, so that one charge covers both in any
	 * attempt.
	 */
	holdCopy<Value>(output: Noised<Value>, copy: Noised<Value>): void {
		const held = this.#held.get(output);
		if (held !== undefined) this.#held.set(copy, held);
	}

	/**
	 * Returns the ID of a charge that this round got before a restart, if that charge can also pay for a new
	 * vector. This is sound because a round unmasks at most one of the two vectors. A second charge would count
	 * against the job's epsilon, and would not always be refunded.
	 */
	#chargedBefore({ jobId, spec }: ChargedJob, round: number): string | undefined {
		if (!mayShareCharge(spec)) return undefined;
		// In a secure sum, only this node's own restart qualifies. Peers can also cause a further vector, and that
		// one needs its own charge.
		const traits = traitsOf(spec);
		if (traits.sums !== "none" && this.#charged.has(`${jobId}/${round}`)) return undefined;
		const { ledger } = this.#options.budgets;
		const charges = ledger.chargesOf(jobId, round);
		if (charges.some(isStanding)) return undefined;

		// A fixed set's records are pinned. Any other job's dataset may have been replaced since the charge.
		const canPay = (one: ChargeView) =>
			traits.fixedSet || (!isFree(one) && ledger.isOfPresentSplit(one.chargeId, spec.data.set));
		const held = charges.find((one) => one.state === "held" && canPay(one));
		return held?.chargeId.slice(0, held.chargeId.lastIndexOf(`/${held.partition}`));
	}

	/** Whether a round's contribution must consist of noise alone, because repeated rounds have used up the job's epsilon. */
	mustOmitRecords(job: ChargedJob, task: ForeseenTask): boolean {
		if (traitsOf(job.spec).promise === undefined || !mayOmitRecords(job.spec)) return false;
		const { round } = task;
		const { level = 0, participations = [] } = job.plan.foresee?.(task) ?? {};
		const newCycles = participations.filter((name) => !this.#paidFor(job).has(name)).length;
		const release = { round, level, samplerDistance: MAX_SAMPLER_DISTANCE, newCycles };
		const chargeId = this.#chargedBefore(job, round) ?? `${job.jobId}/${round}/check`;
		return !this.#fitsPlan(job, listChargeRequests(job, release, chargeId, 0));
	}

	/** Whether the job's charges so far, together with these requests, stay within the plan's total. */
	#fitsPlan({ jobId, spec, plan }: ChargedJob, requests: readonly ChargeRequest[]): boolean {
		const { promise } = traitsOf(spec);
		if (promise === undefined) return true;

		const { jobs } = this.#options.budgets.ledger;
		const { filterEpsilon, delta } = promise;
		const fitsFilter = () =>
			jobs.spent(spec.data.set, jobId, delta, filterEpsilon, requests).train.epsilon <= filterEpsilon!;
		const limit = {
			total: withUnit(plan.total, promise),
			...(filterEpsilon !== undefined && { fitsFilter }),
		};
		return fitsPlan(limit, jobs.listCharges(jobId), requests);
	}

	/**
	 * Durably charges a contribution that {@link hold} has registered, and returns it for sending.
	 * @throws AlthingError `budget.exceeded`, `budget.unit` or another refusal of the ledger,
	 *   `budget.no_contribution` if the output is not registered, `budget.repeated_round`, `data.changed`, or
	 *   `privacy.unpaid` or `privacy.misuse` if the plan's charges do not match the noise
	 */
	async release<Value>(
		job: ChargedJob,
		round: number,
		attempt: number,
		output: Noised<Value>,
	): Promise<Released<Value>> {
		const contribution = this.#held.get(output);
		this.#requireSameSplit(job, round, contribution);
		const { receipt, setting } = await this.#charge(job, round, attempt, contribution);
		return receipt.release(output, setting);
	}

	/**
	 * Adds an attempt to the charge of the round's contribution, so that it can be sent again.
	 * @throws AlthingError as {@link release}
	 */
	async chargeAgain(job: ChargedJob, round: number, attempt: number): Promise<void> {
		await this.#charge(job, round, attempt, this.#charged.get(`${job.jobId}/${round}`));
	}

	/**
	 * Pays for a stage of a protocol that adds its noise jointly, such as MPC. Call it before anything that
	 * depends on the records is sent. The kernel cannot check such noise, so it trusts the plan's charges.
	 * @returns the ledger's attempt number, or undefined if the stage costs nothing
	 * @throws AlthingError as {@link release}
	 */
	async chargeStage(job: ChargedJob, stage: number): Promise<number | undefined> {
		const facts = { round: stage, level: 0, samplerDistance: MAX_SAMPLER_DISTANCE, newCycles: 0 };
		if (job.plan.charges(facts).length === 0) return undefined;

		const attempt = this.attempts(job.jobId, stage);
		const output = sealByProtocol(undefined, MAX_SAMPLER_DISTANCE);
		this.hold(job, stage, { output });
		await this.release(job, stage, attempt, output);
		return attempt;
	}

	async #charge(job: ChargedJob, round: number, attempt: number, contribution: HeldContribution | undefined) {
		const { spec, jobId } = job;
		if (contribution === undefined) {
			throw new AlthingError(
				"budget.no_contribution",
				`round ${round + 1} has no contribution to charge for`,
			);
		}

		const { chargeId, draws, level = 0, participations = [], own } = contribution;
		const paid = this.#paidFor(job);
		const pays = contribution.pays ?? participations.filter((name) => !paid.has(name));
		const setting = settingOf(job, pays.length);
		const samplerDistance = chooseSamplerDistance(job, draws);
		const release = { round, level, samplerDistance, newCycles: pays.length };
		const planned = listChargeRequests(job, release, chargeId, attempt);
		const isOmitted = isNoiseAlone(job, draws);
		const costs = isOmitted ? planned.map(markOmitted) : planned;
		const requests = withSlack(costs, draws, setting);
		// The receipt repeats this check. It is also made before the charge, so that a bug in a technique costs
		// no budget.
		requireCovered(draws, requests, setting);
		// A value that is sent without a mask is revealed whatever becomes of the round. It must be covered by
		// *standing* charges, which are never refunded.
		const shown = draws.filter((draw) => draw.kind === "gaussian" && draw.mechanism.isUnmasked);
		if (shown.length > 0)
			requireCovered(
				shown,
				requests.filter((one) => one.chargeId.endsWith(STANDING)),
				setting,
			);
		requireCountedInFull(requests, draws, setting);
		// The allowance does not apply to a protocol's joint noise, or to correlated noise, whose cost is not
		// counted by rounds.
		if (participations.length === 0 && draws.every(({ kind }) => kind !== "protocol"))
			await this.#allowanceOf(job)?.spend(round, requests, samplerSlack(draws, setting));

		const charged = this.#ofDeliveries(job, requests);
		// The contribution is recorded before the charge is awaited, so that two concurrent vectors cannot both
		// pass this check.
		const before = this.#latest.get(jobId);
		this.#requireNew(job, round, contribution);
		this.#latest.set(jobId, { round, contribution });
		const requireAllowed = () => {
			// The dataset may have been replaced, or another contribution charged, while this one was being priced.
			this.#requireSameSplit(job, round, contribution);
			if (!this.#fitsPlan(job, charged)) throw refuseBeyondLimit(spec, round);
		};
		const receipt = await this.#options.budgets.charge(charged, requireAllowed).catch((error) => {
			if (before === undefined) this.#latest.delete(jobId);
			else this.#latest.set(jobId, before);
			// A vector for this round has already left the node. A job that waits for budget resumes automatically
			// and would then send a second one, so the error is changed to one that needs a person's decision.
			const hasLeft = before?.round === round && isPrivateWithoutMasks(spec, traitsOf(spec));
			if (!hasLeft || !(error instanceof AlthingError) || !error.code.startsWith("budget.")) throw error;
			throw new AlthingError("budget.repeated_round", `${error.message} ${PAY_TWICE}`);
		});

		this.#charged.set(`${jobId}/${round}`, contribution);
		// In vertical learning, a DP-SGD step on the local model is one draw of noise even if its round is void,
		// so the new state takes effect regardless.
		const standing = traitsOf(spec).siteState === "standing";
		if (own !== undefined) await this.#options.siteStates.propose(jobId, round, attempt, own, standing);
		contribution.pays = pays;
		if (!isOmitted) for (const name of pays) paid.add(name);
		return { receipt, setting };
	}

	/**
	 * Returns undefined for a job without differential privacy, and for an adaptive noise schedule, which has
	 * its own privacy filter.
	 */
	#allowanceOf({ jobId, spec, plan }: ChargedJob): Allowance | undefined {
		const { promise } = traitsOf(spec);
		if (promise === undefined || promise.filterEpsilon !== undefined) return undefined;

		return this.#allowances.getOrInsertComputed(
			plan,
			() =>
				new Allowance(promise, withUnit(plan.total, promise), (queries) =>
					this.#options.budgets.answers(queries, jobId),
				),
		);
	}

	/**
	 * In a private job, refuses a contribution to a round before the latest one that was charged. If the
	 * guarantee does not rely on masks, it also refuses a second contribution to the same round. The check uses
	 * only this node's own history, so it holds whatever other participants tell the protocol.
	 * @throws AlthingError `budget.repeated_round`
	 */
	#requireNew({ jobId, spec }: ChargedJob, round: number, contribution: HeldContribution): void {
		const traits = traitsOf(spec);
		if (traits.sums === "none" || traits.promise === undefined) return;

		const sent = this.#latest.get(jobId);
		const latest =
			sent?.round ??
			this.#options.budgets.ledger.history(jobId).reduce((most, one) => Math.max(most, one.round), 0);
		if (round < latest)
			throw new AlthingError(
				"budget.repeated_round",
				`Nothing was released for round ${round + 1}, because this node has already contributed to round ${latest + 1}. If the job does not catch up automatically, another participant is cheating, and you should abort the job.`,
			);

		if (sent?.round === round && sent.contribution !== contribution && isPrivateWithoutMasks(spec, traits))
			throw new AlthingError(
				"budget.repeated_round",
				`Nothing was released, because a second contribution to round ${round + 1} would exceed the job's epsilon. ${PAY_TWICE}`,
			);
	}

	/**
	 * Adds to each request the accounts of the *deliveries* that the job reads. A delivery is a set of files
	 * that were added to a dataset together. If the dataset has just been removed, all of its deliveries are
	 * charged.
	 * @throws AlthingError `data.changed`
	 */
	#ofDeliveries({ jobId, spec }: ChargedJob, requests: ChargeRequest[]): ChargeRequest[] {
		const dataset = requests.length > 0 && this.#options.datasets?.get(spec.data.set, jobId);
		return dataset ? chargedTo(dataset, requests) : requests;
	}

	/**
	 * Starts computing the epsilon that the job has spent, which is needed when the round is recorded. By then,
	 * the computation could be queued behind the next round's training. Never rejects.
	 */
	async accountAhead({ spec, jobId }: ChargedJob): Promise<void> {
		const { promise } = traitsOf(spec);
		if (promise === undefined) return;
		// Waiting one turn lets the contribution leave first. An error can be ignored here, because it recurs and
		// is reported when the round is recorded.
		await nextTurn();
		await this.#options.budgets.spentBy(spec.data.set, jobId, promise).catch(() => undefined);
	}

	/**
	 * For buffered rounds, refuses a contribution that the budget could not pay for now. It charges nothing.
	 * @throws AlthingError as {@link release}
	 */
	async checkBudget(job: ChargedJob, round: number, output: Noised<unknown>): Promise<void> {
		const samplerDistance = samplerDistanceOf(unseal(output).draws);
		const release = { round, level: 0, samplerDistance, newCycles: 0 };
		const requests = listChargeRequests(job, release, `${job.jobId}/${round}/check`, 0);
		await this.#options.budgets.check(this.#ofDeliveries(job, requests));
	}

	/**
	 * Returns the names of the participations that are already charged. After a restart they come from the
	 * ledger.
	 */
	#paidFor({ jobId, plan, submitter }: ChargedJob): Set<string> {
		const { ledger } = this.#options.budgets;
		const paid =
			this.#paid.get(jobId) ??
			plan.paidParticipations?.(ledger.history(jobId), submitter === this.#options.self.peer) ??
			new Set<string>();
		this.#paid.set(jobId, paid);
		return paid;
	}

	/**
	 * Refunds every attempt of a round except the decided one, and then calls {@link finalise}. It never refunds
	 * a standing charge, and refunds nothing if the decided attempt is unknown. Use this only if the job's
	 * guarantee relies on masks, and its protocol unmasks at most one attempt per round.
	 * @returns the charges that became final
	 */
	async settle(jobId: string, decided: SettledRound): Promise<readonly ChargeView[]> {
		const { budgets } = this.#options;
		const { round, attempt } = decided;
		const charges = budgets.ledger.chargesOf(jobId, round);
		const unopened = new Set(
			charges
				.flatMap(({ liveAttempts }) => liveAttempts)
				.filter((one) => attempt !== undefined && one !== attempt),
		);
		for (const one of unopened)
			for (const { chargeId } of chargesToRefund(charges, one)) await budgets.refund(chargeId, one);
		return await this.finalise(jobId, decided);
	}

	/**
	 * Settles the participant's private state for a decided round, and makes the round's charges final if this
	 * node's contribution was in a released sum. It refunds nothing, so any other charge stays held.
	 * @returns the charges that became final
	 */
	async finalise(jobId: string, decided: SettledRound): Promise<readonly ChargeView[]> {
		const { budgets } = this.#options;
		const { round, outcome, attempt, survivors } = decided;
		await this.#options.siteStates.settle(jobId, decided);
		this.#charged.delete(`${jobId}/${round}`);
		if (outcome !== "released" || !survivors.includes(this.#options.self.peer)) return [];
		const released = chargesReleased(budgets.ledger.chargesOf(jobId, round), attempt);
		await Promise.all(released.map(({ chargeId }) => budgets.finalise(chargeId)));
		return released;
	}

	/** Returns the next attempt number for a round's charges. */
	attempts(jobId: string, round: number): number {
		const charged = this.#options.budgets.ledger.chargesOf(jobId, round);
		return 1 + Math.max(-1, ...charged.flatMap(({ liveAttempts }) => liveAttempts));
	}

	/** Returns a round's final charges. */
	finalCharges(jobId: string, round: number): readonly ChargeView[] {
		return this.#options.budgets.ledger.chargesOf(jobId, round).filter(({ state }) => state === "released");
	}

	forget(jobId: string): void {
		this.#paid.delete(jobId);
		this.#samples.delete(jobId);
		this.reopen(jobId);
	}

	/**
	 * Call this when a job's run opens, which counts as a restart. That is safe because only this node can
	 * cause either.
	 */
	reopen(jobId: string): void {
		this.#latest.delete(jobId);
		for (const key of this.#charged.keys()) if (key.startsWith(`${jobId}/`)) this.#charged.delete(key);
	}
}

export function refuseReplacedDataset(set: string, round: number): AlthingError {
	return new AlthingError(
		"data.changed",
		`Nothing was released for round ${round + 1}, because dataset ${set} was replaced during that round. If the job is waiting for this node's contribution, resume the job.`,
	);
}

/**
 * @throws AlthingError `privacy.misuse` if the ledger, or the epsilon that is reported for the job, would
 *   count less than the requests cost
 */
function requireCountedInFull(
	requests: readonly ChargeRequest[],
	draws: readonly Draw[],
	{ promise }: Setting,
): void {
	// The ledger treats a repeated ID as a retry, and would count it only once.
	if (new Set(requests.map(({ chargeId }) => chargeId)).size < requests.length)
		throw misuse("two of a round's charges have one ID");

	const mayDiffer = promise?.coversOrganization || draws.some(({ kind }) => kind === "protocol");
	if (!mayDiffer && requests.some(({ stated }) => stated !== undefined))
		throw misuse("a charge states another cost than it pays");
}
