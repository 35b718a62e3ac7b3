/**
 * Charges the privacy budget for each round's contribution before it leaves the node, and finalizes or
 * refunds the charge once the round is decided.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import type { ResolvedSpecification } from "../../../src/catalog/specification.ts";
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import type { SumPlan } from "../../../src/jobs/sumRounds.ts";
import type { ChargeRequest, ChargeView } from "../../../src/privacy/budget/charges.ts";
import { chargesReleased, chargesToRefund, STANDING } from "../../../src/privacy/budget/settlement.ts";
import { withUnit } from "../../../src/privacy/budget/units.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets } from "../../data/datasets.ts";
import { chargedTo } from "../../data/deliveries/selection.ts";
import type { LocalStates, SettledRound } from "./localStates.ts";

/** A contribution that was computed and may be released. */
export interface Contribution {
	/** The total variation distance between the sampled noise and its ideal distribution. */
	readonly samplerDistance: number;
	/** The noise level used; 0 if there is only one. */
	readonly level?: number | undefined;
	/** Correlated noise: the names of the participations that it reveals. */
	readonly participations?: readonly string[] | undefined;
	/** The private state to commit if the contribution is summed. */
	readonly own?: Uint8Array | undefined;
}

interface HeldContribution extends Contribution {
	readonly chargeId: string;
	/** The participations that this contribution's charge pays for. They are the same for every attempt. */
	pays?: readonly string[];
}

export interface ChargedJob {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly submitter: PeerId;
	readonly plan: JobPlan & Pick<SumPlan, "paidParticipations">;
}

interface RoundChargesOptions {
	readonly self: { readonly peer: PeerId };
	readonly budgets: Budgets;
	readonly datasets?: Pick<Datasets, "get">;
	readonly siteStates: LocalStates;
}

export class RoundCharges {
	readonly #options: RoundChargesOptions;
	/** Held contributions, keyed by job and round. */
	readonly #contributions = new Map<string, HeldContribution>();
	/** For each job, the names of the participations that are already charged. */
	readonly #paid = new Map<string, Set<string>>();

	constructor(options: RoundChargesOptions) {
		this.#options = options;
	}

	/** Holds a computed contribution until {@link charge} pays for it. */
	hold(job: ChargedJob, round: number, contribution: Contribution): void {
		const { jobId } = job;
		const chargeId = this.#chargedBefore(job, round) ?? `${jobId}/${round}/${toHex(randomBytes(8))}`;
		const { samplerDistance, level, participations, own } = contribution;
		const held: HeldContribution = { chargeId, samplerDistance, level, participations, own };
		this.#contributions.set(`${jobId}/${round}`, held);
	}

	/**
	 * With a fixed set, returns the ID of the round's charge from before a restart. It also pays for the new vector,
	 * because a round unmasks at most one. A second charge could exceed the budget, and its refund needs the round to
	 * end, which it cannot without this node.
	 */
	#chargedBefore({ jobId, spec }: ChargedJob, round: number): string | undefined {
		if (!traitsOf(spec).fixedSet) return undefined;
		const held = this.#options.budgets.ledger.chargesOf(jobId, round).find(({ state }) => state === "held");
		return held?.chargeId.slice(0, held.chargeId.lastIndexOf(`/${held.partition}`));
	}

	/**
	 * Durably charges the cost of the round's contribution before it is sent.
	 * @throws AlthingError `budget.exceeded`, `budget.unit`, `budget.no_contribution`
	 */
	async charge(job: ChargedJob, round: number, attempt: number): Promise<void> {
		const { spec, jobId } = job;
		const contribution = this.#contributions.get(`${jobId}/${round}`);
		if (contribution === undefined) {
			throw new AlthingError(
				"budget.no_contribution",
				`round ${round + 1} has no contribution to charge for`,
			);
		}
		const { chargeId, samplerDistance, level = 0, participations = [], own } = contribution;
		const paid = this.#paidFor(job);
		const pays = contribution.pays ?? participations.filter((name) => !paid.has(name));
		const release = { round, level, samplerDistance, newCycles: pays.length };
		const requests = this.#ofDeliveries(job, chargeRequests(job, release, chargeId, attempt));
		try {
			await this.#options.budgets.charge(requests);
		} catch (error) {
			throw withOneBasedRound(error, round);
		}
		// A DP-SGD step on a vertical job's local model is one noise draw, even if its round is void.
		const standing = traitsOf(spec).siteState === "standing";
		if (own !== undefined) await this.#options.siteStates.propose(jobId, round, attempt, own, standing);
		contribution.pays = pays;
		for (const name of pays) paid.add(name);
	}

	/**
	 * Names the job's delivery accounts. If its dataset has just been removed, all are charged.
	 * @throws AlthingError `data.changed`
	 */
	#ofDeliveries({ jobId, spec }: ChargedJob, requests: ChargeRequest[]): ChargeRequest[] {
		const dataset = requests.length > 0 && this.#options.datasets?.get(spec.data.set, jobId);
		return dataset ? chargedTo(dataset, requests) : requests;
	}

	/**
	 * Has the job's epsilon computed while the round waits for the network. Asked for only when the round is
	 * recorded, it could queue behind the next round's training.
	 */
	accountAhead({ spec, jobId }: ChargedJob): void {
		const { promise } = traitsOf(spec);
		if (promise === undefined) return;
		// The input leaves first. A failure recurs, and is reported, when the round is recorded.
		nextTurn()
			.then(() => this.#options.budgets.spentBy(spec.data.set, jobId, promise))
			.catch(() => undefined);
	}

	/**
	 * Buffered rounds: refuses a contribution that the budget could not pay for now. Charges nothing.
	 * @throws AlthingError as {@link charge}
	 */
	async checkBudget(job: ChargedJob, round: number, samplerDistance: number): Promise<void> {
		const release = { round, level: 0, samplerDistance, newCycles: 0 };
		try {
			await this.#options.budgets.check(
				this.#ofDeliveries(job, chargeRequests(job, release, `${job.jobId}/${round}/check`, 0)),
			);
		} catch (error) {
			throw withOneBasedRound(error, round);
		}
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
	 * Like {@link finalise}, for protocols that unmask at most one attempt per round. Refunds all other
	 * attempts, but only if the unmasked one is known.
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
	 * Settles the local state of a decided round, and finalizes its charges if this node's input was released.
	 * Refunds nothing.
	 * @returns the charges that became final
	 */
	async finalise(jobId: string, decided: SettledRound): Promise<readonly ChargeView[]> {
		const { budgets } = this.#options;
		const { round, outcome, attempt, survivors } = decided;
		await this.#options.siteStates.settle(jobId, decided);
		this.#contributions.delete(`${jobId}/${round}`);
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
	}
}

/** Renumbers the round in a ledger error. The ledger counts from 0, but messages count from 1. */
function withOneBasedRound(error: unknown, round: number): unknown {
	if (!(error instanceof AlthingError)) return error;
	const message = error.message.replace(`round ${round} of`, `round ${round + 1} of`);
	return new AlthingError(error.code, message, error.facts, { cause: error });
}

function chargeRequests(
	{ plan, spec, jobId, submitter }: ChargedJob,
	release: Parameters<ChargedJob["plan"]["charges"]>[0],
	chargeId: string,
	attempt: number,
): ChargeRequest[] {
	const requests = plan.charges(release).map(({ standing = false, ...cost }) => ({
		...cost,
		dataset: spec.data.set,
		jobId,
		round: release.round,
		attempt,
		chargeId: `${chargeId}/${cost.partition}${standing ? STANDING : ""}`,
		analyst: submitter,
	}));
	return withUnit(requests, traitsOf(spec).promise);
}
