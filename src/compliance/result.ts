/** States a law's result in sentences. Reports, the CLI and the dashboard all print this text, so their counts agree. */
import type { CheckResult, ControlResult } from "./assessment.ts";
import { counted } from "./sentences.ts";

export function applicable(controls: readonly ControlResult[]): ControlResult[] {
	return controls.filter(({ state }) => state !== "not_applicable");
}

/** A check that serves several controls is counted once. */
export function resultText(controls: readonly ControlResult[]): string {
	const applying = applicable(controls);
	if (applying.length === 0) return "All controls were declared not applicable.";
	const checks = new Map(applying.flatMap(({ checks }) => checks.map(({ id, outcome }) => [id, outcome])));
	const count = (wanted: CheckResult["outcome"]) =>
		[...checks.values()].filter((one) => one === wanted).length;
	const [passed, failed, unknown] = [count("passed"), count("failed"), count("no_evidence")];
	const attestations = applying.flatMap(({ attestations }) => attestations);
	const valid = attestations.filter(({ standing }) => standing === "valid").length;
	return [
		headline(failed, applying),
		`Of ${counted(checks.size, "automated check")}, ${passed || "none"} passed, ${failed || "none"} failed and ${unknown || "none"} had no evidence.`,
		`Of ${counted(attestations.length, "attestation")} that people must file, ${valid || "none"} ${valid > 1 ? "are" : "is"} on file and valid.`,
	].join(" ");
}

function headline(failedChecks: number, controls: readonly ControlResult[]): string {
	const affected = controls.filter(({ state }) => state === "check_failed").length;
	if (affected > 0)
		return `${counted(failedChecks, "check")} failed, which affects ${counted(affected, "control")}.`;
	return controls.every(({ state }) => state === "checks_passed")
		? "No check failed, and no evidence that the catalog asks for is missing."
		: "No check failed, but the evidence is incomplete.";
}
