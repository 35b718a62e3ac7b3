/** Warns about the rules of the charter that will keep jobs from using a dataset. */
import { hasCode } from "../../crypto/error.ts";
import { rulesSchema } from "../../protocols/federation/index.ts";
import type { CallContext } from "../api/call.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { FederationService } from "../api/federation/membership.ts";
import { formatUnmarkCommand } from "../federation/rules/marking.ts";

export async function addCharterWarnings(
	detail: DatasetDetail,
	federation: Pick<FederationService, "show">,
	context: CallContext,
): Promise<DatasetDetail> {
	const view = await federation.show(context).catch((error: unknown) => {
		if (!hasCode(error, "federation.none")) throw error;
	});
	if (view === undefined) return detail;

	const warnings = view.members
		.filter(({ self, withoutRecords }) => self && withoutRecords)
		.map(
			({ organization }) =>
				`The charter marks this organization as a member without records, so no job of the federation will use this dataset. To contribute it, run ${formatUnmarkCommand(organization)}.`,
		);
	// The comparison uses the exact counts, which only the operator sees.
	if (context.caller.role === "admin") {
		const { minimumRecords } = rulesSchema.shape.dataRequirements.parse(view.rules.dataRequirements);
		warnings.push(...listMinimumWarnings(detail, minimumRecords));
	}
	return warnings.length === 0 ? detail : { ...detail, warnings: [...(detail.warnings ?? []), ...warnings] };
}

function listMinimumWarnings(detail: DatasetDetail, minimumRecords: number): string[] {
	const total = detail.persons ?? detail.rows;
	const training = total - (detail.heldOutPersons ?? detail.heldOutRows);
	const required = `The charter requires ${minimumRecords} ${detail.persons === undefined ? "records" : "persons"} from each participant`;
	// The node has no count of its own while it is still reading, or if an app loads the records itself.
	if (total === 0)
		return (detail.statedRecords ?? minimumRecords) < minimumRecords
			? [
					`${required}, but the number of records that was stated for this dataset is ${detail.statedRecords}.`,
				]
			: [];
	if (total < minimumRecords)
		return [
			`${required}, but this dataset has ${total}. This node will refuse the federation's jobs without noise on it. A differentially private job compares the minimum with the rounded or declared size instead, and may still use the dataset.`,
		];
	if (training < minimumRecords)
		return [
			`${required}, but the training set of this dataset has ${training}. This node will refuse the federation's jobs that train on that set without noise. Studies count the test set too.`,
		];
	return [];
}
