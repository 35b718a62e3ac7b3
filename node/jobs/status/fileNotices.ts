/** Describes what members have said about their files: that one did not fit, which columns it lacks, and its further categories. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { AcceptanceFacts, Misfit } from "#protocols/agreement/index.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { shortList } from "#src/data/shortList.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { findNamingThreshold } from "#src/techniques/boostedSplines/disclosure.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

const MISFITS: Readonly<Record<Misfit, string>> = {
	columns: "its columns differ from the proposal's",
	label: "its label is missing or has other values",
	values: "some of its values or units need to be confirmed or mapped",
};

/** Returns a sentence for each member that has yet to decide, and whose file did not fit. */
export function describeMisfits({ agreement, charter, self }: JobRuntime): string[] {
	const hasAnswered = (peer: PeerId) => agreement.responses.some((response) => response.peer === peer);
	return [...agreement.misfits]
		.filter(([peer]) => peer !== self && !hasAnswered(peer))
		.map(
			([peer, misfit]) =>
				`The file of ${organizationOf(charter, peer)} did not fit: ${MISFITS[misfit]}. Its operator has the details, and can map the file or reject the job.`,
		);
}

export function describeMisfit({ agreement }: JobRuntime, peer: PeerId): string | undefined {
	const misfit = agreement.misfits.get(peer);
	return misfit && `the file did not fit: ${MISFITS[misfit]}`;
}

/** Indices beyond the job's schema are a peer's mistake, and are left out. */
export function nameAbsentColumns(
	spec: Specification,
	{ absentColumns = [] }: AcceptanceFacts = {},
): string[] {
	const proposal = absentColumns.length > 0 ? readProposal(spec) : undefined;
	if (proposal === undefined) return [];
	const columns = columnsOf(proposal.schema.features);
	return [...new Set(absentColumns)].flatMap((index) => columns[index]?.name ?? []);
}

/** Names for a job or a column that takes none are a peer's mistake, and are left out. */
export function listNamedCategories(
	spec: Specification,
	{ namedCategories = [] }: AcceptanceFacts = {},
): { column: string; values: string[] }[] {
	if (namedCategories.length === 0 || findNamingThreshold(spec) === undefined) return [];
	const columns = columnsOf(spec.data.description!.features);
	return namedCategories.flatMap(({ column: index, values }) => {
		const column = columns[index];
		return column?.kind === "category" && column.codes ? { column: column.name, values } : [];
	});
}

export function describeAbsentColumns(names: readonly string[]): string | undefined {
	return names.length === 0 ? undefined : `the file lacks ${shortList(names.map((name) => `"${name}"`))}`;
}
