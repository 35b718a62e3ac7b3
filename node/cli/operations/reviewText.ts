/** Formats the review of an amendment. */
import type { AmendmentReview } from "../../api/federation/membership.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";

/** Returns one entry for each changed rule. Changes that weaken privacy or security are marked. */
export function differencesText(differences: AmendmentReview["differences"], { colors }: Output): string {
	const lines = differences.flatMap(({ key, before, after, risk }) => [
		`${colors.bold(printable(key))}: ${printable(before)} -> ${printable(after)}`,
		...(risk === undefined ? [] : [`  ${colors.red("WEAKER")}: ${printable(risk)}`]),
	]);
	return lines.join("\n") || "No rule changes.";
}

export function reviewText({ differences, warnings, refusal }: AmendmentReview, out: Output): string {
	return [
		differencesText(differences, out),
		...warnings.map((warning) => `Warning: ${printable(warning)}`),
		...(refusal === undefined ? [] : [`Cannot be approved: ${printable(refusal)}`]),
	].join("\n");
}
