/** An advisory: a fixed fault that earlier results keep, and the tags of the results that it concerns. */
import type { Severity, Unknown } from "#node/api/operations/advisories.ts";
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
	"likeR",
	"likePython",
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
export const SOURCE_TAGS = ["text", "parquet", "json", "workbook", "statistics", "folder", "remote"] as const;
export const DATA_TAGS: readonly Tag[] = [...SCHEMA_TAGS, ...SOURCE_TAGS];

export type Tag =
	| (typeof JOB_TAGS | typeof SCHEMA_TAGS | typeof SOURCE_TAGS)[number]
	// Columns with the first rules of embedding. Unlike the tags above, an unknown schema is not assumed to have them.
	| "unrevisedImages"
	| "unrevisedWords"
	// The records may have any of the source tags, or any of the data tags.
	| "unknownSource"
	| "unknownData"
	// Events in the node's history: a restore from a backup, and a later delivery to a dataset.
	| "restored"
	| "extended"
	| "dataset"
	| "tuning"
	| "evaluation"
	| "audit"
	| "export"
	| "key"
	| "blame"
	| "report";

/** It holds for a result that has all tags of any one list. */
export type Condition = readonly (readonly Tag[])[];

/** Its texts are Markdown, with links relative to docs/reference. */
export interface Advisory {
	/** Never changed or reused. A new advisory takes the next number, whatever its kind. */
	readonly id: `ALT-${string}`;
	/** How bad the fault is where it occurs. docs/reference/advisories.md defines the levels. */
	readonly severity: Severity;
	/** The first release that has the code concerned. Absent if the fault came and went between two releases. */
	readonly since?: Release;
	/** The first release that has all of the commits in `fixes`. */
	readonly fixed: Release;
	readonly fixes: readonly string[];
	readonly subject: string;
	readonly fault?: string;
	readonly remedy: string;
	/** The results that it concerns. */
	readonly concerns?: Condition;
	/** Further results that it concerns only in a case that the store does not show. */
	readonly suspects?: { readonly tags: Condition; readonly unknown: Unknown };
	/** For an advisory that names no result: what the node must hold or have done for it to apply. */
	readonly requires?: Condition;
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
