/** `althing federation rules` and `amend`: show and change the charter's rules. */

import { type Command, Option } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import type { AmendmentPreview } from "../../api/federation/membership.ts";
import { PRESET_NAMES, PRESETS, type PresetName } from "../../federation/rules/presets.ts";
import type { Output } from "../common/output.ts";
import { confirmOnTerminal } from "../common/prompt.ts";
import type { Bind } from "../common/session.ts";
import { shortId } from "../common/text.ts";
import { reviewText } from "../operations/reviewText.ts";

export function registerFederationRules(federation: Command, bind: Bind): void {
	bind(
		federation.command("rules").description("print the rules in force as a YAML file for `federation amend`"),
		async ({ client, out }) => {
			out.result(await (await client()).call("federation.rules", {}), ({ file }) => file.trimEnd());
		},
	);

	bind<{ rules?: string; preset?: PresetName; dryRun?: boolean; yes?: boolean }>(
		federation
			.command("amend")
			.description("show how a file changes the rules, and propose it; requires a quorum's approval")
			.option("--rules <file>", "YAML file with the rules to change; omitted rules keep their values")
			.addOption(
				new Option("--preset <name>", "change the rules that a preset sets")
					.choices(PRESET_NAMES)
					.conflicts("rules"),
			)
			.option("--dry-run", "only show the difference")
			.option("--yes", "do not ask for confirmation in a terminal"),
		async ({ client, out }, _, options) => {
			const rules = await draftIn(options);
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
					: `Proposed. The other members review it with: althing inbox ${shortId(requestId)}`,
			);
		},
	);
}

function previewText(preview: AmendmentPreview, out: Output): string {
	return `${reviewText(preview, out)}\nApprovals needed: ${preview.approvalsNeeded}. Proposing counts as this organization's approval.`;
}

async function draftIn({
	rules,
	preset,
}: {
	rules?: string;
	preset?: PresetName;
}): Promise<Record<string, unknown>> {
	if (preset !== undefined) return PRESETS[preset].rules;
	if (rules === undefined) throw new AlthingError("usage.invalid", "Pass --rules FILE or --preset NAME.");
	const { readObjectFile } = await import("../common/inputFile.ts");
	return readObjectFile(rules);
}
