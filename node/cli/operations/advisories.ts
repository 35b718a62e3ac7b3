/** The part of `althing doctor` that lists results of earlier versions. They do not keep a node from working. */
import { AlthingError } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import { ADVISORY_ID, type AdvisoryView, type ConcernedResult } from "../../api/operations/advisories.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { Session } from "../common/session.ts";
import { printable } from "../common/text.ts";

type Check = DoctorReport["checks"][number];

const MAX_NAMED = 3;
const NONE = "no stored result was computed by an earlier version";

/** Returns one check, and the advisory if it applies to this node. */
export async function checkAdvisories(
	session: Pick<Session, "client">,
): Promise<{ check: Check; advisories?: AdvisoryView[] }> {
	const name = "advisories";
	let advisory: AdvisoryView;
	try {
		advisory = await fetchAdvisory(session);
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const remedy = "Run althing doctor --all-advisories as an administrator, privacy officer or auditor.";
		return { check: { name, state: "warning", detail: `not checked: ${error.message}`, remedy } };
	}
	if (!advisory.canApply) return { check: { name, state: "ok", detail: NONE }, advisories: [] };

	const detail = `an earlier version computed ${shortList(advisory.results.map(nameResult), MAX_NAMED)}`;
	const remedy =
		"Run each again before you rely on it. To list them all, run althing doctor --all-advisories.";
	return { check: { name, state: "warning", detail, remedy }, advisories: [advisory] };
}

/**
 * @param id the advisory's ID, or that of one which it covers
 * @throws AlthingError `usage.invalid` for an unknown ID
 */
export async function fetchAdvisory(
	session: Pick<Session, "client">,
	id = ADVISORY_ID,
): Promise<AdvisoryView> {
	if (!/^ALT-\d{3}$/i.test(id) || id.toUpperCase() > ADVISORY_ID)
		throw new AlthingError(
			"usage.invalid",
			`There is no advisory ${id}. Run althing doctor --all-advisories.`,
		);
	const { advisories } = await (await session.client()).call("advisory.list", {});
	return advisories[0]!;
}

export function describeAdvisory({ id, subject, fault, remedy, results }: AdvisoryView): string {
	const listed = results.map((result) => `${nameResult(result)}: computed by ${result.version}`);
	return [
		`${id}: ${subject}`,
		`${fault} ${remedy}`,
		"",
		...(listed.length > 0 ? listed : ["This node has none."]),
	]
		.map((line) => printable(line))
		.join("\n");
}

function nameResult({ kind, id, name }: ConcernedResult): string {
	return `${kind} ${name} (${id.replace(/^([0-9a-f]{8})[0-9a-f]+$/, "$1")})`;
}
