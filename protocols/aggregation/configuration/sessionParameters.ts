/** The parameters that all members of a session must agree on, and their hash. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { ModulusBits } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import type { CohortParameters } from "../cohort/cohortParameters.ts";
import { DOMAIN } from "../wire/sessionId.ts";

export interface SessionParameters {
	/** Hex id of the federation. */
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
	/** The consensus iteration. Each iteration has its own session. */
	readonly iteration: number;
	/** 32 bytes. Members with different models derive different sessions, so their masks never cancel. */
	readonly modelHash: Uint8Array;
	/**
	 * A 32-byte hash of all other settings that the members must agree on (encoding, privacy, hyperparameters).
	 */
	readonly configHash: Uint8Array;
	/** The job's participants. All of them vote, and all may contribute unless `selected` is set. */
	readonly electorate: Electorate;
	/** The sorted members that may contribute. Defaults to the whole electorate. */
	readonly selected?: readonly PeerId[] | undefined;
	/** Smallest survivor set whose sum may be released; at least 2. */
	readonly minimumSurvivors: number;
	/** The graph parameters for the eligible members, from `cohortParameters`. */
	readonly cohort: CohortParameters;
	/** A 32-byte seed, derived from a beacon (`graphSeedOf`), that orders the members of a sparse cohort. */
	readonly graphSeed: Uint8Array;
	/** The length d of the vector. */
	readonly length: number;
	/** The ring is the integers mod 2^modulusBits. */
	readonly modulusBits: ModulusBits;
	/** The size of each input's unmasked part, if it has one. */
	readonly publicBytes?: number | undefined;
}

/** Returns sidPre, the 32-byte hash of the session's parameters. */
export function preliminarySessionId(p: SessionParameters): Uint8Array {
	const electorate = encodeCanonical([...p.electorate.members]);
	return hashFields(
		`${DOMAIN}/pre`,
		p.federationId,
		p.jobId,
		p.round,
		p.iteration,
		p.modelHash,
		p.configHash,
		electorate,
		p.electorate.corruption,
		p.selected === undefined ? electorate : encodeCanonical([...p.selected]),
		p.minimumSurvivors,
		encodeCanonical({ ...p.cohort }),
		p.cohort.graph === "ring" ? p.graphSeed : "",
		// A reserved field. Removing it would change the ID of rounds that are in progress during an upgrade.
		encodeCanonical(null),
		p.length,
		p.modulusBits,
		p.publicBytes ?? 0,
	);
}
