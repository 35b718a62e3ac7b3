/** What a session is given and what it tells its owner. */

import type { ByteParts } from "../../../crypto/encoding/byteParts.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { isModulusBits, type ModulusBits } from "../../../crypto/masking/ringPacking.ts";
import { largestProjectedNorm } from "../../../crypto/masking/signProjection.ts";
import { isPeerId, type SigningKey } from "../../../crypto/primitives/identity.ts";
import { MIN_PROJECTED_COORDINATES } from "../../../src/techniques/training/robustness/leakageBound.ts";
import { leastSurvivors, MIN_HONEST } from "../../../src/techniques/training/selection/cohort.ts";
import type { PeerId, RandomBytes } from "../../contract.ts";
import { type Electorate, quorum } from "../../decision/index.ts";
import type { BufferRules, IdleSeats } from "../cohort/admission.ts";
import type { CohortParameters } from "../cohort/cohortParameters.ts";
import type { ScreeningRules, ValidationOutcome } from "../inputValidation/outcome.ts";
import type { PublicComputations } from "../wire/computations.ts";
import { MAX_COHORT } from "../wire/limits.ts";

export interface AggregationConfig {
	/** Hex id of the federation. */
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
	/** Of the decision on the round's sum: each has a session of its own. */
	readonly iteration: number;
	/** 32 bytes; differing models give differing sessions, so nothing cancels. */
	readonly modelHash: Uint8Array;
	/** 32 bytes over everything else the members must agree on (encoding, privacy, hyperparameters). */
	readonly configHash: Uint8Array;
	/** The job's fixed participants: who votes and, unless `selected` says otherwise, who may take part. */
	readonly electorate: Electorate;
	/** Those of the electorate who may contribute to this session, sorted; everybody where absent. */
	readonly selected?: readonly PeerId[] | undefined;
	/** Inputs with which the coordinator goes on without waiting for further ones; all where absent. */
	readonly enoughInputs?: number | undefined;
	/** Who leads the iteration. */
	readonly coordinator: PeerId;
	readonly self: SigningKey;
	/** Buffered rounds: members join when they are ready ({@link AggregationSession.offer}); absent elsewhere. */
	readonly buffer?: BufferRules | undefined;
	/** Buffered rounds: whom a coordinator seats last. It may grow while the session runs. */
	readonly idleSeats?: IdleSeats | undefined;
	/** Smallest survivor set whose sum may be released; at least 2. */
	readonly minimumSurvivors: number;
	/** Of those who may contribute; `cohortParameters` finds them. */
	readonly cohort: CohortParameters;
	/** 32 bytes from a beacon (`graphSeedOf`) that order the members of a sparse cohort. */
	readonly graphSeed: Uint8Array;
	/** Coordinates of the vector, d. */
	readonly length: number;
	/** The ring is the integers mod 2^modulusBits. */
	readonly modulusBits: ModulusBits;
	readonly phaseTimeoutMs: number;
	/** For the inputs alone, which members may still be computing; as for any phase where absent. */
	readonly contributionTimeoutMs?: number | undefined;
	/** Bytes of the part of every input that everybody sees beside the masked sum; none where absent. */
	readonly publicBytes?: number | undefined;
	/** Inputs longer than the bound are found out and left out of the sum; absent where inputs are not screened. */
	readonly screening?: ScreeningRules | undefined;
	/**
	 * What a coordinator may keep of screened inputs until it knows whose are summed. Where they are larger together, it
	 * adds them up at once, and has them sent again should one have to stay out. Its own matter: nobody else notices.
	 */
	readonly keptInputBytes?: number | undefined;
	/** What this node wrote down of the session before a restart: the `held` of an accepted proposal. */
	readonly held?: ByteParts | undefined;
	readonly random: RandomBytes;
	/** What a simulation of many members shares among them; a node leaves it out. */
	readonly computations?: PublicComputations | undefined;
}

type AggregationPhase = "advertise" | "share" | "verify" | "input" | "vote" | "reveal" | "release";

export type AggregationOutput =
	/** This node entered a phase. */
	| { readonly kind: "phase"; readonly phase: AggregationPhase }
	/** Charge the budget durably, then call `provideInput`. `cohort` is U2: who is masked against whom. */
	| { readonly kind: "input_wanted"; readonly sid: Uint8Array; readonly cohort: readonly PeerId[] }
	/** Coordinator only: it signed a roster. This must be on the disk before the roster leaves. */
	| { readonly kind: "roster_signed" }
	/** Buffered rounds: the coordinator reports that these members held a seat without an input. */
	| { readonly kind: "idle_seats"; readonly members: readonly PeerId[] }
	/** Coordinator only: the inputs are summed, and this is what it proposes to decide on. */
	| { readonly kind: "proposed"; readonly hash: Uint8Array }
	/**
	 * This node finds a proposal acceptable, and holds all that it stands for. `held` is to be on the disk before this
	 * node votes for it.
	 */
	| { readonly kind: "accepted"; readonly hash: Uint8Array; readonly held: readonly Uint8Array[] }
	/**
	 * Coordinator only: the masked sum is what the survivors say their inputs add up to, as far as they say, and enough
	 * members can open it.
	 */
	| { readonly kind: "confirmed"; readonly hash: Uint8Array }
	/** Coordinator only: this session comes to nothing; the next in line may try. */
	| { readonly kind: "given_up"; readonly reason: string }
	/** The sum of the survivors' inputs mod 2^modulusBits, unmasked by this node. */
	| {
			readonly kind: "released";
			readonly sum: Uint32Array;
			readonly survivors: readonly PeerId[];
			/** 32 bytes nobody could choose: a hash over the survivors' opened self seeds. */
			readonly beacon: Uint8Array;
			/** Who collected and summed the inputs. */
			readonly proposer: PeerId;
			/** The survivors' public parts, in their order. */
			readonly publicParts?: readonly Uint8Array[];
			/** Where inputs are screened: what all that open this sum conclude alike. */
			readonly screening?: ValidationOutcome | undefined;
	  }
	/** The decided sum can never be opened: the offender shared another secret than it committed to. */
	| { readonly kind: "spoiled"; readonly offender: PeerId }
	/** This node cannot open the sum now; others may. */
	| { readonly kind: "failed"; readonly error: AlthingError };

/** Lists found sorted, distinct and of peer ids: a job has one for all its sessions. */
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
	if (n < 3 || n > MAX_COHORT) refuse(`a cohort has 3 to ${MAX_COHORT} members, not ${n}`);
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
		refuse("those selected are not a sorted set of participants");
	const { cohort } = config;
	if (cohort.graph === "ring") {
		const { holders, threshold, mates } = cohort;
		const sound = [holders, mates].every((count) => count % 2 === 0 && count >= 2 && count < selected.length);
		if (!sound || threshold < 2 || threshold > holders)
			refuse("its sparse graph does not fit those selected");
		if (config.graphSeed.length !== 32) refuse("graphSeed has 32 bytes");
	}
	if (!electorate.members.includes(config.self.peer))
		refuse(`this node (${config.self.peer}) is not a participant`);
	if (!electorate.members.includes(config.coordinator))
		refuse(`the coordinator (${config.coordinator}) is not a participant`);
	// The coordinator picks the roster and the survivors: it may leave out any but the corrupt, who must neither
	// reconstruct secrets nor take their own inputs off a sum with a single other one. On a ring the graph's
	// parameters see to the former.
	const { corruption } = electorate;
	const least = cohort.graph === "complete" ? leastSurvivors(corruption) : corruption + MIN_HONEST;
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
	if (!isModulusBits(config.modulusBits))
		refuse(`modulusBits must be an integer from 8 to 32, not ${config.modulusBits}`);
	if (config.modelHash.length !== 32 || config.configHash.length !== 32)
		refuse("modelHash and configHash have 32 bytes");
	if (config.publicBytes !== undefined) {
		// Everybody holds everybody's part, as signed for.
		if (cohort.graph !== "complete") refuse("public parts are for cohorts with a complete graph only");
		if (!(Number.isSafeInteger(config.publicBytes) && config.publicBytes > 0))
			refuse(`a public part has 1 byte or more, not ${config.publicBytes}`);
	}
	const { screening } = config;
	if (screening !== undefined) {
		const { coordinates, normBound, reputation } = screening;
		// Everybody judges everybody's statements, which takes everybody's sharings.
		if (cohort.graph !== "complete") refuse("inputs are screened in cohorts with a complete graph only");
		if (!Number.isSafeInteger(coordinates) || coordinates < 1 || coordinates > config.length)
			refuse(`screening.coordinates must be 1 to ${config.length}, not ${coordinates}`);
		// What is told of an input in public must not be all of it.
		const least = reputation === undefined ? 0 : MIN_PROJECTED_COORDINATES;
		if (screening.privateInputs !== true && coordinates < least)
			refuse(`inputs of ${coordinates} coordinates are too short to be screened; it takes ${least}`);
		if (reputation !== undefined) {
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
		// Beyond it garbage could pass: 16 projections that are uniform in the ring have a chance of
		// 0.235 (sqrt(50.5) bound / 2^m)^16 to be short.
		const largest = largestProjectedNorm(config.modulusBits);
		if (!(normBound > 0 && normBound <= largest))
			refuse(`screening.normBound must be above 0 and at most ${largest}, not ${normBound}`);
	}
	if (!(config.phaseTimeoutMs > 0)) refuse("phaseTimeoutMs must be positive");
	if (!((config.contributionTimeoutMs ?? 1) > 0)) refuse("contributionTimeoutMs must be positive");
}
