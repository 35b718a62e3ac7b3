/**
 * The types of an assessment: the state of each control, based only on one node's audit log. An assessment
 * reports which checks passed and which attestations are on file, never that an organization complies with a
 * law. It is plain JSON, with times in ISO 8601 UTC.
 */

import type { ControlState, Law } from "../audit/declarations/laws.ts";

/** Returns the display text of a state. */
export function stateText(state: ControlState): string {
	return state.replaceAll("_", " ");
}

/**
 * The scope of an assessment. Each key narrows it, and an empty scope covers everything that the node has
 * done.
 */
export interface Scope {
	readonly job?: string | undefined;
	/** A privacy account: a dataset, or a parent account of datasets. */
	readonly account?: string | undefined;
	/** A federation's id. */
	readonly federation?: string | undefined;
	/** Inclusive start of the period. */
	readonly from?: string | undefined;
	/** Exclusive end of the period. */
	readonly to?: string | undefined;
}

/**
 * The result of verifying the entries against their checkpoints. The caller supplies it, since a log cannot
 * vouch for itself.
 */
export type LogIntegrity =
	{ readonly verified: true } | { readonly verified: false; readonly problem: string };

export interface AssessmentRequest {
	readonly laws: readonly Law[];
	readonly scope: Scope;
	readonly integrity: LogIntegrity;
}

/** Log entries by index, both ends included. */
export type EntryRange = readonly [first: number, last: number];

export interface CheckResult {
	readonly id: string;
	/** The kind of evidence that the check reads, such as `log.budget`. */
	readonly evidence: string;
	/** The OSCAL method: `EXAMINE` for configuration and entries, `TEST` for measurements. */
	readonly method: "EXAMINE" | "TEST";
	/** A precise statement of what the check tests. */
	readonly text: string;
	readonly outcome: "passed" | "failed" | "no_evidence";
	/** The finding, in whole sentences. May contain user-chosen names. */
	readonly finding: string;
	/** The check's name in words. */
	readonly label: string;
	/** What to do next, if the check did not pass and a person can act on it. */
	readonly remedy?: string | undefined;
	/** The supporting entries, as a few ascending ranges. If there are many, the ranges also contain others. */
	readonly entries: readonly EntryRange[];
}

/** A person's attestation, as recorded in the log. */
export interface FiledAttestation {
	/** Index of its entry. */
	readonly entry: number;
	/** The actor who filed it (../audit/actor.ts). */
	readonly by: string;
	readonly role: string;
	readonly at: string;
	readonly expiresAt: string;
	readonly documentSha256: string;
	/** Where the organization keeps the document. */
	readonly reference?: string | undefined;
}

export interface AttestationResult {
	readonly id: string;
	readonly statement: string;
	/** The role in the organization that must give the attestation. */
	readonly role: string;
	readonly standing: "valid" | "missing" | "expired" | "withdrawn";
	/** The latest attestation, if there is one. */
	readonly filed?: FiledAttestation | undefined;
}

export interface ControlResult {
	readonly id: string;
	readonly law: Law;
	readonly title: string;
	readonly references: readonly { readonly instrument: string; readonly provision: string }[];
	/** A paraphrase of the legal requirement. */
	readonly requirement: string;
	/** Absent if the control always applies. */
	readonly appliesWhen?: string | undefined;
	readonly notes?: string | undefined;
	readonly state: ControlState;
	readonly checks: readonly CheckResult[];
	readonly attestations: readonly AttestationResult[];
	/** The author of the declaration that the control does not apply, and the reason. */
	readonly exclusion?:
		| { readonly entry: number; readonly by: string; readonly at: string; readonly reason: string }
		| undefined;
}

export interface LawResult {
	readonly law: Law;
	/** The law's full name. */
	readonly title: string;
	readonly catalogVersion: string;
	/** The version of the law that the catalog follows, and the parts that were not checked. */
	readonly lawStatus: string;
	readonly counts: Readonly<Record<ControlState, number>>;
	/** The result in a few sentences. */
	readonly result: string;
	readonly controls: readonly ControlResult[];
}

/** A job in scope that reveals exact results. */
export interface ExactJob {
	readonly job: string;
	/** The actor who approved it beforehand, or null if no person did. */
	readonly approvedBy: string | null;
	/** The same in sentences, with the job's name. */
	readonly text: string;
}

/** The details that the organization declares about itself. */
export interface OrganizationProfile {
	readonly name: string;
	/** ISO 3166-1 alpha-2. */
	readonly country: string;
	/** Roles as the laws name them: `controller`, `covered_entity`, `business`, ... */
	readonly roles: readonly string[];
	/** Contact details of the privacy office, not of an individual. */
	readonly contact: string;
}

export interface Assessment {
	readonly scope: Scope;
	/**
	 * The time at which expiry and age are evaluated: the end of the period or of the log, whichever is
	 * earlier. Null for an empty log.
	 */
	readonly asOf: string | null;
	/** Entries read, from index 0. */
	readonly logSize: number;
	readonly integrity: LogIntegrity;
	readonly organization?: OrganizationProfile | undefined;
	readonly exactJobs: readonly ExactJob[];
	readonly laws: readonly LawResult[];
}
