/** The parameters that all members of a session must agree on, and their hash. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { ModulusBits } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import type { CohortParameters } from "../cohort/cohortParameters.ts";
import { DOMAIN } from "../wire/sessionId.ts";

export interface SessionParameters {
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
	/** The consensus iteration. Each iteration has its own session. */
	readonly iteration: number;
	readonly modelHash: Uint8Array;
	readonly configHash: Uint8Array;
	readonly electorate: Electorate;
	/** The members that may contribute. Defaults to the whole electorate. */
	readonly selected?: readonly PeerId[] | undefined;
	readonly minimumSurvivors: number;
	/** The parameters of the masking graph. */
	readonly cohort: CohortParameters;
	/** A 32-byte seed that orders the members of a sparse cohort. */
	readonly graphSeed: Uint8Array;
	readonly length: number;
	readonly modulusBits: ModulusBits;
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
