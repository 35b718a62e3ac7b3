/**
 * The rules of one round's aggregation. All participants that start from the same result derive the same
 * rules.
 */

import { MAX_VALIDATIONS } from "../../crypto/aggregation/leakageBound.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { NarrowRound } from "../../src/jobs/sumRounds.ts";
import {
	historyWithJoined,
	type ParticipantRecord,
} from "../../src/techniques/training/selection/history.ts";
import { selectParticipants } from "../../src/techniques/training/selection/select.ts";
import { revealsProjections, rulesWithout } from "../aggregation/configuration/validationRules.ts";
import {
	type AggregationConfig,
	type BufferRules,
	graphSeedOf,
	type SessionRules,
	type SumTerms,
} from "../aggregation/index.ts";
import type { Electorate } from "../decision/index.ts";
import { rankMembers } from "../election/index.ts";
import type { Checkpoint } from "./checkpoint.ts";
import type { TrainingJobOptions } from "./contract.ts";
import { isFinal } from "./ending.ts";
import { findNarrowRound, findVectorLength, validationRulesFrom } from "./jobState.ts";
import { canBeSecured, cohortOfSelected } from "./selectedCohort.ts";

export class RoundRules {
	/** Set if the round uses a narrow ring. A lost sum may not have fitted it, so the next one does not. */
	readonly narrow: NarrowRound | undefined;
	/** The length of the round's vector, if its number decides that. */
	readonly scheduledLength: number | undefined;
	readonly #options: TrainingJobOptions;
	readonly #checkpoint: Checkpoint;
	readonly #isEvaluation: boolean;
	/** Whether the organization consented to continue after a sum without noise was lost. */
	readonly #isAgreed: () => boolean;
	readonly #leaders: readonly PeerId[];
	/** Caches the invited participants by iteration. */
	readonly #invited: (readonly PeerId[])[] = [];

	/** @param checkpoint the checkpoint that the round starts from */
	constructor(options: TrainingJobOptions, checkpoint: Checkpoint, isAgreed: () => boolean = () => false) {
		this.#isEvaluation = options.evaluationRing !== undefined && checkpoint.round === options.rounds - 1;
		const mayNarrow = !this.#isEvaluation && checkpoint.lost === undefined;
		this.narrow = mayNarrow ? findNarrowRound(checkpoint.state, options) : undefined;
		this.scheduledLength = this.#isEvaluation ? undefined : options.lengthIn?.(checkpoint.round);
		const length =
			this.narrow?.length ??
			this.scheduledLength ??
			findVectorLength(checkpoint.state, options) ??
			options.length;
		const { modulusBits } = this.narrow ?? options;
		const own = this.#isEvaluation ? evaluationOptions(options) : { ...options, length, modulusBits };
		this.#options = own.fixedSet ? { ...own, minimumSurvivors: own.electorate.members.length } : own;
		this.#checkpoint = checkpoint;
		this.#isAgreed = isAgreed;
		this.#leaders = leadersAfter(options, checkpoint);
	}

	get electorate(): Electorate {
		return this.#options.electorate;
	}

	get joined(): readonly PeerId[] | undefined {
		return this.#options.joined;
	}

	get minimumSurvivors(): number {
		return this.#options.minimumSurvivors;
	}

	/** The terms of the round's sum. A repeated sum also needs its survivors or consent (RND-7). */
	get terms(): SumTerms {
		const { electorate, minimumSurvivors, minimumRoster } = this.#options;
		const { excluded } = this.#checkpoint;
		const isLast = isFinal(this.#options, this.#checkpoint);
		return { electorate, minimumSurvivors: isLast ? 0 : minimumSurvivors, minimumRoster, excluded };
	}

	leaderOf(iteration: number): PeerId {
		return this.#leaders[iteration % this.#leaders.length] as PeerId;
	}

	get #screening(): ReturnType<typeof validationRulesFrom> {
		if (this.narrow !== undefined) return this.narrow.screening;
		return this.#isEvaluation ? undefined : validationRulesFrom(this.#checkpoint.state, this.#options);
	}

	/**
	 * Limits the sessions per round if input validation reveals projections of the inputs, because each session
	 * reveals new ones (crypto/aggregation/leakageBound.ts).
	 */
	get mostSessions(): number | undefined {
		const rules = this.#screening;
		return rules !== undefined && revealsProjections(rules) ? MAX_VALIDATIONS : undefined;
	}

	/** Returns the participants invited to contribute in an iteration, sorted. */
	invitedTo(iteration: number): readonly PeerId[] {
		const known = this.#invited[iteration];
		if (known !== undefined) return known;
		const required = this.requiredSurvivors;
		const invited = required ?? this.#selectedFor(iteration);
		// Consent can change the required survivors, so they are not cached.
		if (required === undefined) this.#invited[iteration] = invited;
		return invited;
	}

	/**
	 * The exact contributors that the sum must have after a sum without noise was lost. An adversary that knows
	 * the lost sum could subtract it from a sum over any other set.
	 */
	get requiredSurvivors(): readonly PeerId[] | undefined {
		const { lost, excluded } = this.#checkpoint;
		// The decision after the last round involves no sum, and no consent can shrink a fixed set.
		if (isFinal(this.#options, this.#checkpoint) || this.#options.fixedSet) return undefined;
		if (lost === undefined || this.#options.hasNoise !== false || this.#isAgreed()) return undefined;
		return lost.filter((peer) => !excluded.includes(peer));
	}

	#selectedFor(iteration: number): readonly PeerId[] {
		const { selection, electorate, joined = electorate.members, jobId } = this.#options;
		const { beacon, history, excluded, round: number } = this.#checkpoint;
		const members = electorate.members.filter((peer) => !excluded.includes(peer));
		if (selection === undefined || history === undefined) return members;
		const all = historyWithJoined(history, joined.length);
		const eligible = members.map((peer) => all[joined.indexOf(peer)] as ParticipantRecord);
		const round = { jobId, round: number, attempt: iteration, members, beacon, history: eligible };
		const asked = selectParticipants(selection, round);
		// If the set is too large to secure with the required survivors, keep the previous one.
		const tooLarge = iteration > 0 && !canBeSecured(this.#options, asked.length);
		return tooLarge ? this.invitedTo(iteration - 1) : asked;
	}

	/**
	 * Returns the participants that count as invited in an iteration. In a buffered round, only the survivors
	 * are known to have been ready.
	 */
	askedIn(iteration: number, survivors: readonly PeerId[]): readonly PeerId[] {
		return this.#options.buffer === undefined ? this.invitedTo(iteration) : survivors;
	}

	/**
	 * Returns the rules of an iteration's session.
	 * @throws AlthingError `aggregation.no_parameters`
	 */
	sessionRules(iteration: number): SessionRules {
		const { federationId, jobId, configHash, length, modulusBits, phaseTimeoutMs } = this.#options;
		const { random, enoughInputs, publicBytes, contributionTimeoutMs } = this.#options;
		const { excluded, round } = this.#checkpoint;
		const rules = this.#screening;
		const selected = this.invitedTo(iteration);
		return {
			federationId,
			jobId,
			round,
			configHash,
			selected,
			enoughInputs,
			buffer: this.buffer,
			publicBytes,
			screening: rules && rulesWithout(rules, excluded.length),
			minimumSurvivors: this.requiredSurvivors?.length ?? this.#options.minimumSurvivors,
			minimumRoster: this.#options.minimumRoster,
			...this.#graphOf(selected),
			length,
			modulusBits,
			phaseTimeoutMs,
			contributionTimeoutMs,
			random,
		};
	}

	/** Derives the graph of a large cohort from the beacon of the job's start. */
	#graphOf(selected: readonly PeerId[]): Pick<AggregationConfig, "cohort" | "graphSeed"> {
		const { seed } = this.#options;
		const cohort = cohortOfSelected(this.#options, selected.length);
		return { cohort, graphSeed: cohort.graph === "ring" ? graphSeedOf(seed) : seed };
	}

	/** The model versions that a buffered round admits; undefined for other rounds. */
	get buffer(): BufferRules | undefined {
		const { buffer, electorate } = this.#options;
		if (buffer === undefined) return undefined;
		const { history, round } = this.#checkpoint;
		const stalest = Math.max(0, round - buffer.maximumStaleness);
		return {
			capacity: buffer.capacity,
			// An update from a version before the member's last contribution may already have been summed.
			oldestVersion: (member) =>
				Math.max(stalest, 1 + (history?.[electorate.members.indexOf(member)]?.lastSurvived ?? -1)),
		};
	}
}

/**
 * Returns the options of the round that evaluates the final model. A stale contribution would describe an
 * earlier model.
 */
function evaluationOptions(options: TrainingJobOptions): TrainingJobOptions {
	const { evaluationRing, buffer } = options;
	return {
		...options,
		...evaluationRing,
		publicBytes: undefined,
		buffer: buffer && { ...buffer, maximumStaleness: 0 },
	};
}

/**
 * Returns the order of a round's leaders. The seed is the last round's beacon if the federation's key
 * produced it, and otherwise the start's beacon; each epoch is ranked anew. Contributors to the last sum come
 * first. Within an epoch, the last sum's coordinator keeps the lead.
 */
function leadersAfter(
	{ federationId, jobId, charterHash, seed, electorate, roundsPerEpoch }: TrainingJobOptions,
	{ round, survivors, coordinator, electionSeed = seed }: Checkpoint,
): readonly PeerId[] {
	const epoch = Math.floor(round / roundsPerEpoch);
	const ranked = rankMembers(
		{ federationId, jobId, charterHash, seed: electionSeed, epoch },
		electorate.members,
		survivors,
	);
	const stays = coordinator !== undefined && round % roundsPerEpoch !== 0 && ranked.includes(coordinator);
	return stays ? [coordinator, ...ranked.filter((peer) => peer !== coordinator)] : ranked;
}
