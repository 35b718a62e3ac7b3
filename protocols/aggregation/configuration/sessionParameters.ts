/** The parameters that all members of a session must agree on, and their hash. */
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import type { ModulusBits } from "../../../crypto/masking/ringPacking.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import type { CohortParameters } from "../cohort/cohortParameters.ts";
import { DOMAIN } from "../wire/sessionId.ts";

export interface SessionParameters {
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
	/** Of the decision on the round's sum: each has a session of its own. */
	readonly iteration: number;
	readonly modelHash: Uint8Array;
	readonly configHash: Uint8Array;
	readonly electorate: Electorate;
	/** Who may contribute; the whole electorate where absent. */
	readonly selected?: readonly PeerId[] | undefined;
	readonly minimumSurvivors: number;
	/** Who holds shares of whom and is masked against whom; follows from the numbers of members. */
	readonly cohort: CohortParameters;
	/** 32 bytes that order the members of a sparse cohort. */
	readonly graphSeed: Uint8Array;
	readonly length: number;
	readonly modulusBits: ModulusBits;
	readonly publicBytes?: number | undefined;
}

/** sidPre: 32 bytes. Peers that were given another model or other parameters get another one. */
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
		// Empty in every session: a round that is under way while a node is upgraded keeps its name.
		encodeCanonical(null),
		p.length,
		p.modulusBits,
		p.publicBytes ?? 0,
	);
}
