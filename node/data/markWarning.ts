/** Warns a member that the charter marks as holding no records that jobs will not use its datasets. */
import { hasCode } from "../../crypto/error.ts";
import type { CallContext } from "../api/call.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { FederationService } from "../api/federation/membership.ts";
import { formatUnmarkCommand } from "../federation/rules/marking.ts";

export async function warnIfMarked(
	detail: DatasetDetail,
	federation: Pick<FederationService, "show">,
	context: CallContext,
): Promise<DatasetDetail> {
	const view = await federation.show(context).catch((error: unknown) => {
		if (!hasCode(error, "federation.none")) throw error;
	});
	const own = view?.members.find(({ self, withoutRecords }) => self && withoutRecords);
	if (own === undefined) return detail;
	const warning = `The charter marks this organization as a member without records, so no job of the federation will use this dataset. To contribute it, run ${formatUnmarkCommand(own.organization)}.`;
	return { ...detail, warnings: [...(detail.warnings ?? []), warning] };
}
