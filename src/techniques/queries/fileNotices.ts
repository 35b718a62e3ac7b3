/** What a member reveals about its file when a job takes one: that it did not fit, and which columns it lacks. */
import { columnsOf } from "../../data/features/featureColumns.ts";
import { listAbsentColumns, type Mapping } from "../../data/mapping/keys.ts";
import type { Disclosure } from "../../jobs/disclosure.ts";
import type { Specification } from "../../jobs/specification.ts";
import { isMeasuring } from "./followedBy.ts";
import { readProposal } from "./proposal.ts";

const FIT =
	"if you name a file that does not fit, whether that is due to its columns, its label or its values; and by approving, which of the requested columns it lacks";
const FORMAT =
	"Your file's format, such as its decimal mark, order of dates and JSON keys, is not sent, but your node reads it without noise, and epsilon does not cover it";
const STRICT_SCHEMA =
	"Your node reads the file without noise to check it against the submitter's schema, and one cell that this schema does not allow, such as an empty one, can keep you from approving";

/** Whether a job's disclosure statement names these notices. None may be sent for any other job. */
export function allowsFileNotices(spec: Specification): boolean {
	return readProposal(spec) !== undefined;
}

export function addFileNotices(spec: Specification, statement: Disclosure): Disclosure {
	if (!allowsFileNotices(spec)) return statement;
	const notices = {
		id: "file_fit",
		what: describeNotices(spec),
		to: { kind: "members" },
		protection: { kind: "declared" },
		assumes: [],
	} as const;
	return { ...statement, items: [...statement.items, notices] };
}

function describeNotices(spec: Specification): string {
	if (isMeasuring(spec)) return `${FIT}. ${FORMAT}`;
	if (readProposal(spec)!.trainedOn === undefined) return FIT;
	const { privacy } = spec as { readonly privacy?: { readonly mechanism?: string } };
	return `${FIT}. ${privacy?.mechanism === "none" ? STRICT_SCHEMA : FORMAT}`;
}

/** Returns the indices of the proposal's columns that a member's file lacks, if there are any and the job may reveal them. */
export function findAbsentColumns(spec: Specification, mapping: Mapping | undefined): number[] | undefined {
	if (!allowsFileNotices(spec)) return undefined;
	const absent = new Set(listAbsentColumns(mapping));
	const columns = columnsOf(readProposal(spec)!.schema.features);
	const indices = columns.flatMap(({ name }, index) => (absent.has(name) ? index : []));
	return indices.length === 0 ? undefined : indices;
}
