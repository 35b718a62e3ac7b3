/** `althing federation create` and `invite`. */

import { AlthingError } from "#crypto/error.ts";
import { federationName, organizationName } from "#protocols/federation/charter/declaration.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { PRESET_NAMES, PRESETS, type PresetName } from "../../federation/rules/presets.ts";
import { amendedRules, foundingRules } from "../../federation/rules/rulesFile.ts";
import { formatCommand } from "../common/commandLine.ts";
import { readObjectFile } from "../common/inputFile.ts";
import { askingOnTerminal, isAttended, until } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { printable, shortId, timeText } from "../common/text.ts";
import { type StartFlags, startIfAsked } from "../operations/background.ts";
import { federationText } from "./federationText.ts";
import { invitationFiles, type WrittenInvitation, writeInvitations } from "./invitation.ts";
import { notePolicy } from "./policyNotes.ts";
import { OWN_POLICY, presetsText } from "./termsText.ts";

export interface CreateFlags extends StartFlags {
	readonly preset?: readonly PresetName[];
	readonly rules?: string;
	readonly twoMembers?: boolean;
	readonly withoutRecords?: boolean;
	readonly invite?: readonly string[];
}

/** @throws AlthingError `usage.invalid`, `federation.bad_rules`, or as {@link startIfAsked} */
export async function createFederation(session: Session, name: string, flags: CreateFlags): Promise<void> {
	const { client, out } = session;
	const { invite = [] } = flags;
	// Founding cannot be repeated, so whatever could fail later is checked first.
	if (flags.start) requireName(federationName, name);
	for (const organization of invite) requireName(organizationName, organization);
	invitationFiles(invite, ".");
	const isOpen = (flags.preset ?? flags.rules ?? flags.twoMembers) === undefined;
	const rules = await chosenRules(isOpen && isAttended(out) ? { preset: [await askPreset()] } : flags);

	await startIfAsked(session, flags);
	const node = await client();
	const view = await node.call("federation.create", { name, rules, withoutRecords: flags.withoutRecords });
	const invitations = invite.length === 0 ? undefined : await writeInvitations(node, invite, { output: "." });

	out.result({ ...view, invitations }, () =>
		[federationText(view, out), OWN_POLICY, ...(invitations ? [invitationsText(invitations)] : [])].join(
			"\n\n",
		),
	);
	if (isOpen && !isAttended(out))
		out.note(
			`To change the rules, run \`${formatCommand(["federation", "amend", "--preset", "NAME"])}\`:\n${presetsText()}`,
		);
	await notePolicy(session, view.rules as Rules);
}

export function invitationsText(invitations: readonly WrittenInvitation[]): string {
	const names = invitations.map(({ organization }) => organization);
	const mayBeOption = names.some((name) => name.startsWith("-"));
	const args = mayBeOption ? ["--wait", "600", "--", ...names] : [...names, "--wait", "600"];
	const amendment = invitations.find((invitation) => invitation.amendment)?.amendment;
	return [
		...invitations.map(
			({ organization, file, expiresAt }) =>
				`Send ${file} to ${organization} over a private channel. It works once, until ${timeText(expiresAt)}.`,
		),
		`Then admit ${invitations.length === 1 ? "it" : "them together"}: ${formatCommand(["federation", "approve", ...args])}`,
		...(amendment === undefined ? [] : [describeMarkRequest(amendment)]),
	]
		.map(printable)
		.join("\n");
}

/** Says what the members must do about the amendment that an invitation has proposed. */
export function describeMarkRequest(requestId: string): string {
	return `Marking an organization as holding no records is an amendment to the charter. Any other members can review it with: althing inbox ${shortId(requestId)}`;
}

/** Returns a rules file. The rules in `--rules` override those of the presets. */
async function chosenRules({
	preset = [],
	rules,
	twoMembers,
}: CreateFlags): Promise<Record<string, unknown>> {
	if (preset.includes("private-training") && preset.includes("clinical-studies"))
		throw new AlthingError(
			"usage.invalid",
			"The presets conflict: private-training refuses exact results, and clinical-studies allows them. Choose one; clinical-studies allows private training too.",
		);
	const read = rules === undefined ? {} : await readObjectFile(rules);
	const { jobDefaults, ...ofTwo } = PRESETS["two-partners"].rules;
	const file = twoMembers ? { jobDefaults, ...read, ...ofTwo } : read;
	if (preset.length === 0) return file;
	return [...preset.map((name) => PRESETS[name].rules), file].reduce(amendedRules, foundingRules({}));
}

function askPreset(): Promise<PresetName> {
	const [usual] = PRESET_NAMES;
	const question = `What is the federation for? A quorum can change this later.\n${presetsText()}\nPreset [${usual}]: `;
	return askingOnTerminal(
		(ask) => until(ask, question, (answer) => PRESET_NAMES.find((name) => name === (answer || usual))),
		"cancel",
	);
}

function requireName(schema: typeof organizationName, name: string): void {
	const [issue] = schema.safeParse(name).error?.issues ?? [];
	if (issue !== undefined)
		throw new AlthingError("usage.invalid", `"${name}" is not a valid name: ${issue.message}.`);
}
