/** Tells a member that the charter marks as holding no records that jobs will not use its dataset. */
import { formatUnmarkCommand } from "../../federation/rules/marking.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";

export async function noteOwnMark(node: RpcClient, out: Output): Promise<void> {
	// The dataset is registered by now, so a node without a federation must not fail the command.
	const view = await node.call("federation.show", {}).catch(() => undefined);
	const own = view?.members.find(({ self, withoutRecords }) => self && withoutRecords);
	if (own === undefined) return;
	out.note(
		printable(
			`warning: The charter marks this organization as a member without records, so no job of the federation will use this dataset. To contribute it, run ${formatUnmarkCommand(own.organization)}.`,
		),
	);
}
