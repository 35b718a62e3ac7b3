/** An advisory: a fixed fault that earlier results keep, and the tags of the results that it concerns. */
import { type Release, releasesFrom } from "./releases.ts";

/** What a job's specification and summary can show. ../tags.ts defines each. */
export const JOB_TAGS = [
	"job",
	"federated",
	"alone",
	"partial",
	"private",
	"exact",
	"rows",
	"client",
	"sums",
	"rounds",
	"pairs",
	"model",
	"network",
	"trees",
	"trainer",
	"code",
	"tokens",
	"flare",
	"flower",
	"keepsModels",
	"numericLabel",
	"persons",
	"personal",
	"gossip",
	"correlated",
	"unfilledTree",
	"noisyGaps",
	"cells",
	"cohortTree",
	"shared",
	"derived",
	"tinyNorm",
	"tinyDelta",
	"hugeEpsilon",
	"query",
	"proposal",
	"study",
	"unrevised",
	"beforeRevision4",
	"beforeEdition5",
	"imputed",
	"offset",
	"counts",
	"survival",
	"regression",
	"program",
	"mpc",
	"homomorphic",
	"perceptron",
	"scoring",
	"vertical",
	"keys",
	"psi",
	"sum",
	"transfer",
] as const;
const SCHEMA_TAGS = ["table", "embedded", "images", "words", "unreadable"] as const;
export const SOURCE_TAGS = ["text", "parquet", "json", "workbook", "folder", "remote"] as const;
export const DATA_TAGS: readonly Tag[] = [...SCHEMA_TAGS, ...SOURCE_TAGS];

export type Tag =
	| (typeof JOB_TAGS | typeof SCHEMA_TAGS | typeof SOURCE_TAGS)[number]
	// Columns with the first rules of embedding. Unlike the tags above, an unknown schema is not assumed to have them.
	| "unrevisedImages"
	| "unrevisedWords"
	| "dataset"
	| "tuning"
	| "evaluation"
	| "audit"
	| "export"
	| "key"
	| "blame"
	| "report";

/** Its texts are Markdown, with links relative to docs/reference. */
export interface Advisory {
	/** Never changed or reused. A new advisory takes the next number, whatever its kind. */
	readonly id: `ALT-${string}`;
	/** The first release that has the code concerned. Absent if the fault came and went between two releases. */
	readonly since?: Release;
	/** The first release that has all of the commits in `fixes`. */
	readonly fixed: Release;
	readonly fixes: readonly string[];
	readonly subject: string;
	readonly fault?: string;
	readonly remedy: string;
	/** It concerns a result that has all tags of any one list. */
	readonly concerns?: readonly (readonly Tag[])[];
	/** Whether every such result has the fault, whatever the records held and the members did. */
	readonly isCertain?: true;
	/** Whether only this node's version matters. */
	readonly isLocal?: true;
	/** Whether a dataset keeps the fault from its registration, and passes it on to later results. */
	readonly staysInDataset?: true;
	/** A result with this tag has the fault in any version, because it computes as earlier builds do. */
	readonly keptBy?: Tag;
	/** Why the store cannot show some or all of the results. */
	readonly unchecked?: string;
}

export function affectedReleases({ since, fixed }: Advisory): Release[] {
	const later = releasesFrom(since ?? fixed);
	return later.slice(0, later.indexOf(fixed));
}
