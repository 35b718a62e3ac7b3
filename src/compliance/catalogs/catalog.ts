/**
 * The control catalog of each law. The controls are summaries, not the legal text or legal advice.
 * Attestations are matched by their exact statement, so rewording one invalidates those on file.
 */
import { z } from "zod";
import { LAWS, type Law } from "../../audit/declarations/laws.ts";
import { CHECKS, type CheckId } from "../checks/allChecks.ts";
import ccpa from "./ccpa.json" with { type: "json" };
import gdpr from "./gdpr.json" with { type: "json" };
import hipaa from "./hipaa.json" with { type: "json" };

const attestationSchema = z.strictObject({
	id: z.string(),
	statement: z.string(),
	/** Any one of these roles may file the attestation. */
	roles: z.array(z.string()).min(1),
	/** At most. */
	validMonths: z.int().min(1),
});

const controlSchema = z.strictObject({
	id: z.string(),
	title: z.string(),
	/** Provisions by instrument. */
	references: z.record(z.string(), z.array(z.string())),
	requirement: z.string(),
	/** Only a control with a condition can be individually declared not applicable. */
	appliesWhen: z.string().optional(),
	notes: z.string().optional(),
	checks: z.array(z.enum(Object.keys(CHECKS) as CheckId[])).min(1),
	attestations: z.array(attestationSchema).min(1),
});

const catalogSchema = z.strictObject({
	title: z.string(),
	version: z.string(),
	lawStatus: z.string(),
	controls: z.array(controlSchema),
});

export type Attestation = z.infer<typeof attestationSchema>;
export type Control = z.infer<typeof controlSchema>;

export const CATALOGS: Readonly<Record<Law, z.infer<typeof catalogSchema>>> = {
	gdpr: catalogSchema.parse(gdpr),
	hipaa: catalogSchema.parse(hipaa),
	ccpa: catalogSchema.parse(ccpa),
};

export const CONTROLS: readonly Control[] = LAWS.flatMap((law) => CATALOGS[law].controls);
