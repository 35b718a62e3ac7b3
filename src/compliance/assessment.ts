/**
 * The types of an assessment: the state of each control, based only on one node's audit log. An assessment
 * reports which checks passed and which attestations are on file, never that an organization complies with a
 * law.
 */

import type { z } from "zod";
import type { Law } from "../audit/declarations/laws.ts";
import type * as schemas from "./assessmentSchema.ts";

export type Assessment = z.infer<typeof schemas.assessmentView>;
export type Scope = Assessment["scope"];
export type LogIntegrity = Assessment["integrity"];
export type ExactJob = Assessment["exactJobs"][number];
export type LawResult = Assessment["laws"][number];
export type ControlResult = z.infer<typeof schemas.controlView>;
export type CheckResult = z.infer<typeof schemas.checkView>;
export type EntryRange = schemas.EntryRange;
export type AttestationResult = z.infer<typeof schemas.attestationView>;

export interface AssessmentRequest {
	readonly laws: readonly Law[];
	readonly scope: Scope;
	/** The caller supplies it, since a log cannot vouch for itself. */
	readonly integrity: LogIntegrity;
}
