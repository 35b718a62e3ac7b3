/**
 * Recognizes identifiers from English column names. Cell values are not read, because any statistic of them
 * would be an uncharged release.
 */
import type { FeatureColumn } from "../../data/features/featureColumns.ts";

/** Direct identifiers, based on 45 CFR 164.514(e)(2). */
const DIRECT = [
	/^(name|id)$|\b(first|last|full|given|family|maiden|sur|user|patient|customer) ?name\b/,
	/\b(address|street|(tele)?phone|fax|e ?mail|url|ip)\b/,
	/\b(ssn|social security|mrn|iban|passport|vin|imei|licen[cs]e plate|fingerprint|voiceprint|photo)\b/,
	/\b(patient|person|customer|member|beneficiary|record|account|card|insurance|tax|national|nhs|licen[cs]e|certificate|device|serial) ?(id|no|nr|number)\b/,
];
/** Further locations and dates that 164.514(b)(2)(i)(B) and (C) forbid. */
const PLACE_OR_DAY =
	/\b(zip(?! 3\b)|zipcode|post(al)? ?code|city|town|county|precinct|latitude|longitude|dob|birthday|birthdate|date)\b/;
/** Safe harbor allows a single category for ages 90 and older. Clamping at 90 produces that category. */
const OLDEST_AGE = 90;

/** `patientID2` is `patient id 2`. */
function wordsOf(column: string): string {
	return column
		.replace(/(?<=[a-z])(?=[A-Z])|(?<=[A-Za-z])(?=\d)/g, " ")
		.replace(/[^\p{L}\d]+/gu, " ")
		.trim()
		.toLowerCase();
}

export function namesIdentifier(column: string): boolean {
	const words = wordsOf(column);
	return DIRECT.some((pattern) => pattern.test(words));
}

export function namesPlaceOrDay(column: string): boolean {
	return PLACE_OR_DAY.test(wordsOf(column));
}

export function isDateOrHighAge(column: FeatureColumn): boolean {
	if (column.kind === "date" || column.kind === "timestamp") return true;
	return column.kind === "number" && /\bage\b/.test(wordsOf(column.name)) && column.bounds[1] > OLDEST_AGE;
}
