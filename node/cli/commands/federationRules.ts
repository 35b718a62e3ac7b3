/** `althing federation rules` and `amend`: show and change the charter's rules. */

import { type Command, Option } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import type { AmendmentPreview } from "../../api/federation/membership.ts";
import { draftMarks } from "../../federation/rules/marking.ts";
import { PRESET_NAMES, PRESETS, type PresetName } from "../../federation/rules/presets.ts";
import { repeated } from "../common/arguments.ts";
import type { Output } from "../common/output.ts";
import { confirmOnTerminal } from "../common/prompt.ts";
import type { Bind, Session } from "../common/session.ts";
import { shortId } from "../common/text.ts";
import { reviewText } from "../operations/reviewText.ts";

interface AmendFlags {
	readonly rules?: string;
	readonly preset?: PresetName;
	readonly withoutRecords?: readonly string[];
	readonly withRecords?: readonly string[];
	readonly dryRun?: boolean;
	readonly yes?: boolean;
}

export function registerFederationRules(federation: Command, bind: Bind): void {
	bind(
		federation
			.command("rules")
			.description("print the current rules as YAML, which you can edit and pass to `federation amend`"),
		async ({ client, out }) => {
			out.result(await (await client()).call("federation.rules", {}), ({ file }) => file.trimEnd());
		},
	);

	bind<AmendFlags>(
		federation
			.command("amend")
			.description("preview and propose a change to the federation's rules; a quorum must approve it")
			.option("--rules <file>", "YAML file with the rules to change; omitted rules keep their values")
			.addOption(
				new Option("--preset <name>", "apply the rules of this preset")
					.choices(PRESET_NAMES)
					.conflicts("rules"),
			)
			.addOption(
				createMarkOption("--without-records <organization>", "mark an organization as holding no data"),
			)
			.addOption(
				createMarkOption("--with-records <organization>", "undo --without-records for an organization"),
			)
			.option("--dry-run", "show the changes without proposing them")
			.option("--yes", "do not ask for confirmation"),
		async ({ client, out }, _, options) => {
			const rules = await draftIn(options, client);
			const node = await client();
			const preview = await node.call("federation.preview", { rules });
			if (options.dryRun) {
				out.result(preview, (value) => previewText(value, out));
				return;
			}
			const isChange = preview.differences.length > 0;
			if (isChange && !out.json) await out.write(`${previewText(preview, out)}\n`);
			if (isChange && preview.refusal === undefined && !options.yes)
				await confirmOnTerminal(out, "Propose this amendment?");
			// If the rules change while the question is open, the difference shown no longer holds.
			const proposed = await node.call("federation.amend", { rules, basedOnVersion: preview.charterVersion });
			out.result(proposed, ({ requestId, approvalsNeeded }) =>
				approvalsNeeded === 1
					? "Approved. The rules take effect with the next charter version."
					: `Proposed. The other members can review it with: althing inbox ${shortId(requestId)}`,
			);
		},
	);
}

function previewText(preview: AmendmentPreview, out: Output): string {
	return `${reviewText(preview, out)}\nApprovals needed: ${preview.approvalsNeeded}. Proposing counts as this organization's approval.`;
}

function createMarkOption(flags: string, description: string): Option {
	return new Option(flags, `${description}; repeatable`).argParser(repeated).conflicts(["rules", "preset"]);
}

async function draftIn(
	{ rules, preset, withoutRecords = [], withRecords = [] }: AmendFlags,
	client: Session["client"],
): Promise<Record<string, unknown>> {
	if (withoutRecords.length + withRecords.length > 0) {
		const view = await (await client()).call("federation.show", {});
		const inForce = view.rules as Rules;
		const unmarked = withRecords.find((name) => !inForce.membersWithoutRecords?.includes(name));
		if (unmarked !== undefined)
			throw new AlthingError(
				"usage.invalid",
				`The charter does not mark ${unmarked} as holding no data. \`althing federation rules\` lists the names that are marked this way.`,
			);
		return { basedOnVersion: view.charterVersion, ...draftMarks(inForce, withoutRecords, withRecords) };
	}
	if (preset !== undefined) return PRESETS[preset].rules;
	if (rules === undefined) throw new AlthingError("usage.invalid", "Pass --rules FILE or --preset NAME.");
	const { readObjectFile } = await import("../common/inputFile.ts");
	return readObjectFile(rules);
}
