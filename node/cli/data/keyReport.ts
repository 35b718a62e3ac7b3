/** Shows an operator how a job reads the organization's own keys, before anything is sent. */
import { AlthingError } from "#crypto/error.ts";
import type { KeyReport } from "#src/techniques/psi/report/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Session } from "../common/session.ts";
import { printable, table } from "../common/text.ts";

/** A proposed job, or one that may be submitted. */
type Subject = { readonly job: string } | { readonly spec: JsonObject };

export const ACCEPT_KEYS = [
	"--accept-keys",
	"continue even if nearly all local record identifiers are invalid",
] as const;

export const UNUSABLE_KEYS = {
	code: "psi.unusable_keys",
	message:
		"Almost none of the local keys can be read in the format that the job specifies, so almost no records would match. Correct the file or the job's `keys`, or continue with --accept-keys.",
} as const;

/** @returns undefined if the job compares no keys here, the caller's role gets no report, or the report fails */
export async function fetchKeyReport(
	{ client, out }: Session,
	subject: Subject,
): Promise<KeyReport | undefined> {
	if ("spec" in subject && !(await mayCompareKeys(subject.spec))) return undefined;
	const node = await client();
	try {
		return (await node.call("job.keys", subject)).keys;
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		// Any other error recurs in the call that follows.
		if (/^data\.|timeout$/.test(error.code)) out.note(`warning: the keys were not checked: ${error.message}`);
		return undefined;
	}
}

/** Whether a job may compare keys. Jobs that join records by key declare how many records they need. */
async function mayCompareKeys({ technique, data }: JsonObject): Promise<boolean> {
	if ((data as JsonObject | undefined)?.records !== undefined) return true;
	const { ALL_TECHNIQUES } = await import("#src/catalog/techniques.ts");
	return ALL_TECHNIQUES.some(({ name, alwaysComparesKeys }) => alwaysComparesKeys && name === technique);
}

/** Prints the report. @throws AlthingError `psi.unusable_keys` unless `acceptKeys` is set */
export async function reviewKeys(session: Session, subject: Subject, acceptKeys = false): Promise<void> {
	const report = await fetchKeyReport(session, subject);
	if (report === undefined) return;
	for (const line of keyReportText(report).split("\n")) session.out.note(line);
	if (!report.isUsable && !acceptKeys) throw new AlthingError(UNUSABLE_KEYS.code, UNUSABLE_KEYS.message);
}

export function keyReportText(report: KeyReport): string {
	const { records, readable, missing, shortened, unreadable, merged, mergedAmong, mergedExamples } = report;
	const rows = report.fields.flatMap(({ name, shapes }) =>
		shapes.map(({ records, written, read, outcome }) => [
			name,
			records,
			`"${written}"`,
			read ?? `(${outcome})`,
		]),
	);
	const among = mergedAmong === undefined ? "" : ` (checked for the first ${mergedAmong} keys)`;
	const pairs = mergedExamples.map((pair) => `; ${pair.map((key) => `"${printable(key)}"`).join(" = ")}`);
	return [
		`Keys of ${records} records here: ${readable} readable, ${missing} missing, ${shortened} shortened, ${unreadable} unreadable.`,
		table(["FIELD", "RECORDS", "WRITTEN LIKE", "READ AS"], rows, ""),
		`Distinct keys that become equal to another key after normalization: ${merged}${among}${pairs.join("")}.`,
		shortened > 0 && "Shortened keys have lost digits and cannot match. Export the column as text.",
		...report.warnings.map(({ code, message }) => `Warning: ${printable(message)} (${code})`),
		!report.isUsable && "Warning: nearly all keys, or nearly all values of one field, cannot be read.",
	]
		.filter(Boolean)
		.join("\n");
}
