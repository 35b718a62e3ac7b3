/** The compliance records of finished jobs: the state of each law's controls for that job. */

import type { ControlState } from "#src/audit/declarations/laws.ts";
import type { Assessment, LawResult } from "#src/compliance/assessment.ts";
import { defineCollection } from "../../store/collection.ts";
import {
	type Collection,
	type ComplianceRecord,
	complianceRecordSchema,
	type Store,
} from "../../store/index.ts";

const COMPLIANCE_RECORDS = defineCollection("compliance-records", complianceRecordSchema, "keep");

const WORST_FIRST: readonly ControlState[] = [
	"check_failed",
	"too_little_evidence",
	"attestation_missing",
	"checks_passed",
];

export function complianceRecordsIn(store: Store): Collection<ComplianceRecord> {
	return store.collection(COMPLIANCE_RECORDS);
}

/** @param assessment with the job as its scope */
export function recordsOf(jobId: string, assessment: Assessment, createdAt: string): ComplianceRecord[] {
	return assessment.laws.map(({ law, catalogVersion, counts, controls }) => ({
		id: `${jobId}/${law}`,
		jobId,
		regulation: law,
		status: WORST_FIRST.find((state) => counts[state] > 0) ?? "not_applicable",
		details: { catalogVersion, controls: Object.fromEntries(controls.map(({ id, state }) => [id, state])) },
		auditTrail: { logSize: assessment.logSize },
		...attested(controls),
		verifiedAt: assessment.integrity.verified ? assessment.asOf : null,
		createdAt,
	}));
}

function attested(
	controls: LawResult["controls"],
): Pick<ComplianceRecord, "complianceOfficer" | "expiresAt"> {
	const valid = controls
		.filter(({ state }) => state !== "not_applicable")
		.flatMap(({ attestations }) => attestations)
		.flatMap(({ standing, filed }) => (standing === "valid" && filed !== undefined ? filed : []))
		.sort((a, b) => a.entry - b.entry);
	return {
		complianceOfficer: valid.at(-1)?.by ?? null,
		expiresAt: valid.map(({ expiresAt }) => expiresAt).sort()[0] ?? null,
	};
}
