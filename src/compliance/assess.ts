/**
 * Assesses compliance controls from an audit log. It reads no clock or other state, so the result is
 * reproducible.
 */

import { CONTROL_STATES, type ControlState, LAWS } from "../audit/declarations/laws.ts";
import type {
	Assessment,
	AssessmentRequest,
	CheckResult,
	ControlResult,
	LawResult,
	LogIntegrity,
} from "./assessment.ts";
import { exclusionOf, standingOf } from "./attestations.ts";
import { CATALOGS } from "./catalogs/catalog.ts";
import { CHECKS, type CheckId } from "./checks/allChecks.ts";
import type { Examined } from "./checks/check.ts";
import { exactJobsOf } from "./checks/exposure.ts";
import { GUIDANCE, remedyOf } from "./checks/guidance.ts";
import { verdictOf } from "./checks/verdict.ts";
import type { Evidence } from "./evidence/evidence.ts";
import { subjectsOf } from "./evidence/subjects.ts";
import { resultText } from "./result.ts";

/**
 * Assesses evidence gathered from a stream of entries.
 * @param log evidence for the period in the request's scope
 */
export function assessEvidence(log: Evidence, request: AssessmentRequest): Assessment {
	const { laws, scope } = request;
	const integrity: LogIntegrity =
		log.flaw === undefined ? request.integrity : { verified: false, problem: log.flaw };
	const subjects = subjectsOf(log, scope);
	const results: Record<string, CheckResult> = {};
	const organization = log.latest("compliance.profile")?.facts;
	return {
		scope,
		asOf: log.logSize === 0 ? null : new Date(log.asOfMs).toISOString(),
		logSize: log.logSize,
		integrity,
		...(organization === undefined ? {} : { organization }),
		exactJobs: exactJobsOf(subjects.activities),
		laws: LAWS.filter((law) => laws.includes(law)).map((law) =>
			assessLaw({ ...subjects, log, law }, integrity, results),
		),
	};
}

/** @param results the results of the checks that have run so far */
function assessLaw(
	examined: Examined,
	integrity: LogIntegrity,
	results: Record<string, CheckResult>,
): LawResult {
	const { log, law } = examined;
	const { title, version, lawStatus, controls: catalog } = CATALOGS[law];
	const resultOf = (id: CheckId) => {
		const key = "byLaw" in CHECKS[id] ? `${law}/${id}` : id;
		results[key] ??= runCheck(id, examined, integrity);
		return results[key];
	};
	const controls = catalog.map((control): ControlResult => {
		// Exclusions are log entries too, so they are ignored if the log fails verification.
		const exclusion = integrity.verified
			? (exclusionOf(log, law) ?? exclusionOf(log, control.id))
			: undefined;
		const found = {
			checks: control.checks.map(resultOf),
			attestations: control.attestations.map((attestation) => standingOf(log, attestation)),
			...(exclusion === undefined ? {} : { exclusion }),
		};
		const references = Object.entries(control.references).flatMap(([instrument, provisions]) =>
			provisions.map((provision) => ({ instrument, provision })),
		);
		return { ...control, law, references, ...found, state: stateOf(found) };
	});
	const counts = Object.fromEntries(
		CONTROL_STATES.map((state) => [state, controls.filter((control) => control.state === state).length]),
	) as LawResult["counts"];
	return { law, title, catalogVersion: version, lawStatus, counts, result: resultText(controls), controls };
}

function runCheck(id: CheckId, examined: Examined, integrity: LogIntegrity): CheckResult {
	const { log } = examined;
	const { evidence, text } = CHECKS[id];
	const check = { id, evidence, method: evidence.startsWith("meas.") ? "TEST" : "EXAMINE", text } as const;
	const guided = (remedy: string | undefined) => ({ label: GUIDANCE[id].label, ...(remedy && { remedy }) });
	if (integrity.verified) {
		const { ground, ...verdict } = verdictOf(CHECKS[id], examined);
		return { ...check, ...verdict, ...guided(remedyOf(id, ground)) };
	}
	return {
		...check,
		outcome: "failed",
		finding: `The audit log fails verification: ${integrity.problem}`,
		entries: log.logSize === 0 ? [] : [[0, log.logSize - 1]],
		...guided(remedyOf("log.verified", "failed")),
	};
}

function stateOf({
	exclusion,
	checks,
	attestations,
}: Pick<ControlResult, "exclusion" | "checks" | "attestations">): ControlState {
	if (exclusion !== undefined) return "not_applicable";
	if (checks.some(({ outcome }) => outcome === "failed")) return "check_failed";
	if (checks.some(({ outcome }) => outcome === "no_evidence")) return "too_little_evidence";
	return attestations.every(({ standing }) => standing === "valid") ? "checks_passed" : "attestation_missing";
}
