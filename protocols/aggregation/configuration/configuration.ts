/** The configuration and outputs of a secure aggregation session. */

import { MIN_PROJECTED_COORDINATES } from "#crypto/aggregation/leakageBound.ts";
import { MIN_HONEST, minSafeSurvivors, PAIR } from "#crypto/aggregation/limits.ts";
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { isModulusBits } from "#crypto/masking/ringPacking.ts";
import { largestProjectedNorm } from "#crypto/masking/signProjection.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { isPeerId, type SigningKey } from "#crypto/primitives/identity.ts";
import type { PeerId, RandomBytes } from "../../contract.ts";
import { quorum } from "../../decision/index.ts";
import type { BufferRules, IdleSeats } from "../cohort/admission.ts";
import type { PublicComputations } from "../wire/computations.ts";
import { MAX_COHORT } from "../wire/limits.ts";
import type { SessionParameters } from "./sessionParameters.ts";
import { projectionBits, type ValidationOutcome, type ValidationRules } from "./validationRules.ts";

export interface AggregationConfig extends SessionParameters {
	/** The number of inputs after which the coordinator stops waiting. Defaults to all. */
	readonly enoughInputs?: number | undefined;
	/** The leader of this iteration. */
	readonly coordinator: PeerId;
	readonly self: SigningKey;
	/** Set in buffered rounds, where members join when they are ready ({@link AggregationSession.offer}). */
	readonly buffer?: BufferRules | undefined;
	/** In buffered rounds, the members that the coordinator seats last. May grow during the session. */
	readonly idleSeats?: IdleSeats | undefined;
	/** The smallest roster, if it is larger than `minimumSurvivors`. In a roster of two, each holds the other's secrets. */
	readonly minimumRoster?: number | undefined;
	readonly phaseTimeoutMs: number;
	/**
	 * The timeout of the input phase, during which members may still be training. Defaults to `phaseTimeoutMs`.
	 */
	readonly contributionTimeoutMs?: number | undefined;
	/** The input validation rules. Inputs that fail are excluded from the sum. */
	readonly screening?: ValidationRules | undefined;
	/**
	 * The coordinator's memory limit for inputs that await validation. Above it, inputs are summed on arrival
	 * and requested again if one must be excluded. Members need not agree on this value.
	 */
	readonly keptInputBytes?: number | undefined;
	/** Whether to derive the pair keys that fast sessions need. Members need not agree on this value. */
	readonly keepsPairKeys?: boolean | undefined;
	/** The stored state of the session from before a restart: the `held` of an accepted proposal. */
	readonly held?: ByteParts | undefined;
	readonly random: RandomBytes;
	/** A cache shared among simulated members. Real nodes omit it. */
	readonly computations?: PublicComputations | undefined;
}

type AggregationPhase = "advertise" | "share" | "verify" | "input" | "vote" | "reveal" | "release";

export type AggregationOutput =
	/** This node entered a phase. */
	| { readonly kind: "phase"; readonly phase: AggregationPhase }
	/** Charge the budget durably, then call `provideInput`. `cohort` is U2. */
	| { readonly kind: "input_wanted"; readonly sid: Uint8Array; readonly cohort: readonly PeerId[] }
	/** The coordinator signed a roster. This must be on disk before the roster is sent. */
	| { readonly kind: "roster_signed" }
	/** Buffered rounds: the coordinator reports that these members held a seat without an input. */
	| { readonly kind: "idle_seats"; readonly members: readonly PeerId[] }
	/** The coordinator summed the inputs and made this proposal. */
	| { readonly kind: "proposed"; readonly hash: Uint8Array }
	/** This node accepts the proposal and has all its data. `held` must be on disk before the node votes. */
	| { readonly kind: "accepted"; readonly hash: Uint8Array; readonly held: readonly Uint8Array[] }
	/**
	 * The coordinator found no mismatch between the sum and the survivors' projections, and enough members can
	 * unmask it.
	 */
	| { readonly kind: "confirmed"; readonly hash: Uint8Array }
	/** The coordinator abandoned the session. The next leader may try. */
	| { readonly kind: "given_up"; readonly reason: string }
	/** The sum of the survivors' inputs mod 2^modulusBits, unmasked by this node. */
	| {
			readonly kind: "released";
			readonly sum: Uint32Array;
			readonly survivors: readonly PeerId[];
			/** 32 unpredictable bytes: a hash of the survivors' revealed self seeds. */
			readonly beacon: Uint8Array;
			/** The member that collected and summed the inputs. */
			readonly proposer: PeerId;
			/** The survivors' public parts, in their order. */
			readonly publicParts?: readonly Uint8Array[];
			/** The result of input validation, which is identical at every member. */
			readonly screening?: ValidationOutcome | undefined;
	  }
	/** The decided sum cannot be unmasked, because the offender's shares do not match its commitment. */
	| { readonly kind: "spoiled"; readonly offender: PeerId }
	/** This node cannot unmask the sum yet. Others may be able to. */
	| { readonly kind: "failed"; readonly error: AlthingError };

/** Member lists that passed validation. All sessions of a job use the same list. */
const checkedMembers = new WeakSet<readonly PeerId[]>();
/**
 * Refuses a configuration that could not run safely.
 * @throws AlthingError `aggregation.bad_configuration` | `decision.electorate`
 */
export function checkConfig(config: AggregationConfig): void {
	const { electorate, minimumSurvivors } = config;
	const n = electorate.members.length;
	quorum(electorate);
	const refuse = (why: string): never => {
		throw new AlthingError("aggregation.bad_configuration", `The aggregation session cannot start: ${why}.`);
	};
	if (n < PAIR || n > MAX_COHORT) refuse(`a cohort has ${PAIR} to ${MAX_COHORT} members, not ${n}`);
	if (!checkedMembers.has(electorate.members)) {
		for (const [i, member] of electorate.members.entries()) {
			if (!isPeerId(member)) refuse(`${member.slice(0, 64)} is not a peer id`);
			if (i > 0 && (electorate.members[i - 1] as PeerId) >= member)
				refuse("its members are not sorted and distinct");
		}
		checkedMembers.add(electorate.members);
	}
	const { selected = electorate.members } = config;
	const voters = selected === electorate.members ? undefined : new Set(electorate.members);
	if (voters && selected.some((peer, i) => !voters.has(peer) || (i > 0 && selected[i - 1]! >= peer)))
		refuse("the selected members are not a sorted set of participants");
	const { cohort } = config;
	if (cohort.graph === "ring") {
		const { holders, threshold, mates } = cohort;
		const sound = [holders, mates].every((count) => count % 2 === 0 && count >= 2 && count < selected.length);
		if (!sound || threshold < 2 || threshold > holders)
			refuse("its sparse graph does not fit the selected members");
		if (config.graphSeed.length !== 32) refuse("graphSeed must be 32 bytes");
	}
	if (!electorate.members.includes(config.self.peer))
		refuse(`this node (${config.self.peer}) is not a participant`);
	if (!electorate.members.includes(config.coordinator))
		refuse(`the coordinator (${config.coordinator}) is not a participant`);
	// The coordinator picks the roster and the survivors, so it can keep all corrupt members and drop honest
	// ones. The corrupt members must be unable to reconstruct secrets or to isolate a single honest input. On a
	// ring, the graph parameters ensure the former.
	const { corruption } = electorate;
	const safe = cohort.graph === "complete" ? minSafeSurvivors(corruption) : corruption + MIN_HONEST;
	// A pair cannot hide anything from each other. Its sums rely on noise, or are stated to reveal both inputs.
	const least = n === PAIR ? PAIR : safe;
	if (!Number.isInteger(minimumSurvivors) || minimumSurvivors < least || minimumSurvivors > n) {
		refuse(
			`minimumSurvivors must be ${least} to ${n} where ${corruption} may be corrupt, not ${minimumSurvivors}`,
		);
	}
	for (const [name, value] of [
		["round", config.round],
		["iteration", config.iteration],
	] as const) {
		if (!Number.isSafeInteger(value) || value < 0)
			refuse(`${name} must be a non-negative integer, not ${value}`);
	}
	if (!Number.isSafeInteger(config.length) || config.length < 1)
		refuse(`length must be positive, not ${config.length}`);
	if (config.modulusBits === WIDE_BITS) {
		if (config.screening !== undefined) refuse("64-bit inputs cannot be validated");
	} else if (!isModulusBits(config.modulusBits))
		refuse(`modulusBits must be an integer from 8 to 32, or 64, not ${config.modulusBits}`);
	if (config.modelHash.length !== 32 || config.configHash.length !== 32)
		refuse("modelHash and configHash must be 32 bytes");
	if (config.publicBytes !== undefined) {
		// Every member must hold every public part.
		if (cohort.graph !== "complete") refuse("public parts require a complete graph");
		if (!(Number.isSafeInteger(config.publicBytes) && config.publicBytes > 0))
			refuse(`a public part must be at least 1 byte, not ${config.publicBytes}`);
	}
	const { screening } = config;
	if (screening !== undefined) {
		const { coordinates, normBound, reputation } = screening;
		// Every member evaluates every statement, which requires all sharings.
		if (cohort.graph !== "complete") refuse("input validation requires a complete graph");
		if (!Number.isSafeInteger(coordinates) || coordinates < 1 || coordinates > config.length)
			refuse(`screening.coordinates must be 1 to ${config.length}, not ${coordinates}`);
		// Revealed projections must not determine the input.
		const least = reputation === undefined ? 0 : MIN_PROJECTED_COORDINATES;
		if (screening.privateInputs !== true && coordinates < least)
			refuse(`inputs of ${coordinates} coordinates are too short for reputation, which requires ${least}`);
		if (reputation !== undefined) {
			if (screening.isNarrow) refuse("reputation cannot be combined with a narrow ring");
			const { attackers, scores, standings, direction } = reputation;
			if (!Number.isInteger(attackers) || attackers < 0)
				refuse(`screening.reputation.attackers must be 0 or more, not ${attackers}`);
			const members = electorate.members.length;
			if (
				direction !== undefined &&
				(scores.length !== members || (standings?.length ?? members) !== members)
			)
				refuse(
					`screening.reputation has ${scores.length} scores and ${standings?.length ?? 0} standings of ${members} members`,
				);
			if (direction !== undefined && direction.length !== coordinates)
				refuse(`screening.reputation.direction has ${direction.length} of ${coordinates} coordinates`);
		}
		// Above this bound, garbage could pass: 16 uniform projections are short with probability 0.235
		// (sqrt(50.5) bound / 2^m)^16.
		const largest = largestProjectedNorm(projectionBits(screening, config.modulusBits));
		if (!(normBound > 0 && normBound <= largest))
			refuse(`screening.normBound must be above 0 and at most ${largest}, not ${normBound}`);
	}
	if (!(config.phaseTimeoutMs > 0)) refuse("phaseTimeoutMs must be positive");
	if (!((config.contributionTimeoutMs ?? 1) > 0)) refuse("contributionTimeoutMs must be positive");
}
