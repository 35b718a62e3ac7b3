/** `althing keys`: shows, refreshes, reshares and repairs the federation's threshold key. */

import type { Command } from "commander";
import type { KeyStatus } from "../../api/federation/thresholdKey.ts";
import { checkEarlierThreshold } from "../../threshold/keyCheck.ts";
import { RENEWAL_REASONS } from "../../threshold/renewalText.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { fields, printable, shortPeer, table, timeText } from "../common/text.ts";

export function registerKeys(program: Command, bind: Bind): void {
	const keys = program.command("keys").description("manage the federation's threshold key");

	bind(
		keys.command("show").description("show the key, its threshold and the members that hold shares"),
		async ({ client, out }) => {
			out.result(await (await client()).call("keys.show", {}), (status) => keysText(status, out));
		},
	);

	bind(
		keys
			.command("refresh")
			.description("request a refresh of all key shares; the key itself does not change"),
		async ({ client, out }) => {
			const status = await (await client()).call("keys.refresh", {});
			out.result(status, () =>
				[
					"The request is recorded. All shares will be renewed as soon as enough holders are connected. Until then, `althing keys show` lists the request.",
					"A renewal does not lock out an attacker who has a member's identity key. After a compromise, expel that member (docs/how-to/membership-and-keys.md).",
				].join("\n"),
			);
		},
	);

	bind<{ threshold?: number; refreshDays?: number; newKey?: boolean }>(
		keys
			.command("reshare")
			.description("propose a new threshold, refresh interval or key; a quorum must approve it")
			.option("--threshold <members>", "number of members needed to use the key", parseInteger)
			.option("--refresh-days <days>", "days between share refreshes", parseInteger)
			.option(
				"--new-key",
				"generate a new key; files encrypted to the current key can no longer be decrypted",
			),
		async ({ client, out }, _, { threshold, refreshDays, newKey }) => {
			const asked = await (await client()).call("keys.reshare", { threshold, refreshDays, newKey });
			out.result(
				asked,
				({ requestId }) => `Proposed. Request ${requestId} is waiting for the members' approval.`,
			);
		},
	);

	bind(
		keys.command("recover").description("ask the other members to restore this node's lost key share"),
		async ({ client, out }) => {
			const status = await (await client()).call("keys.recover", {});
			const has = status.key?.holders.some(({ self, ready }) => self && ready);
			out.result(status, () =>
				has
					? "This node has its share, so there is nothing to recover."
					: `Asked the other holders to recover this node's share; ${status.key?.threshold} of them must be connected, and may have to run \`althing keys approve\`. \`althing keys show\` reports when the share is back.`,
			);
		},
	);

	bind(
		keys
			.command("approve <member>")
			.description(
				"approve restoring a member's lost key share; first check with its operator that the request is genuine",
			),
		async ({ client, out }, [member = ""]) => {
			const status = await (await client()).call("keys.approve", { member });
			out.result(
				status,
				({ key }) =>
					`Approved for 24 hours, or until the member has its share. Recovering the share requires ${key?.threshold} holders.`,
			);
		},
	);
}

function renewalText({ reason, since, overdue }: NonNullable<KeyStatus["renewal"]>): string {
	return `${overdue ? "OVERDUE" : "pending"}: ${RENEWAL_REASONS[reason]} (${timeText(since)})`;
}

function keysText(
	{ key, making, renewal, repairs, conflict, convicted, keyless }: KeyStatus,
	out: Output,
): string {
	if (keyless) return "The federation has no key, because its rule maximumMembers is above 256.";
	const next = making === null ? undefined : `epoch ${making.epoch}${making.newKey ? ", a new key" : ""}`;
	const parts: string[] = [];
	if (key === null) {
		parts.push(
			next === undefined
				? "The federation has no key yet. It is generated once the number of members reaches `minimumCohort` in the federation's charter."
				: "The federation's key is being generated. This requires a quorum, and most of the earliest members, to be connected.",
		);
	} else {
		const { holders, threshold, publicKeys } = key;
		parts.push(
			fields([
				["epoch", key.epoch],
				["since", timeText(key.since)],
				["renewed by", timeText(key.refreshAt)],
				["threshold (t)", `${threshold} of ${holders.length} holders can use it`],
				["signing key", publicKeys.signing],
				["encryption key", publicKeys.sealing],
				["in progress", next],
				["renewal", renewal === null ? undefined : renewalText(renewal)],
			]),
			table(
				["HOLDER", "PEER", "HAS SHARE"],
				holders.map(({ organization, peer, self, ready }) => [
					self ? `${organization} (this node)` : organization,
					shortPeer(peer),
					ready,
				]),
				"No holders.",
				out.colors.bold,
			),
			...checkEarlierThreshold(key).map(({ detail, remedy }) => `warning: ${detail}; ${remedy}.`),
		);
	}
	if (repairs.length > 0)
		parts.push(
			`Key share repairs that are waiting for \`althing keys approve\`:\n${repairs.map(({ organization, peer, since }) => `${printable(organization)} (${peer}) since ${timeText(since)}`).join("\n")}`,
		);
	if (conflict !== null)
		parts.push(`This node refuses epoch ${conflict.epoch}, which a quorum signed: ${conflict.reason}.`);
	if (convicted.length > 0)
		parts.push(
			`Members proven to have violated the threshold key protocol:\n${convicted.map(({ organization, what }) => `${printable(organization)} ${what}`).join("\n")}`,
		);
	return parts.join("\n\n");
}
