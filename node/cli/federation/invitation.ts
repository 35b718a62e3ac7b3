/**
 * Invitation files: a ticket with the rules in force, for a newcomer to read before it joins. The rules are the
 * inviter's word until the node has the charter. They stay outside the ticket, which every release must be able to read.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { type Rules, rulesSchema } from "#protocols/federation/charter/rules.ts";
import { readYaml } from "#src/yaml/read.ts";
import { draftMarks } from "../../federation/rules/marking.ts";
import { amendedRules } from "../../federation/rules/rulesFile.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { readInput } from "../common/inputFile.ts";
import { makeOutputFolder, writeInPlace } from "../common/outputFiles.ts";

export interface Invitation {
	readonly ticket: string;
	/** Absent for a bare ticket. */
	readonly rules?: Rules;
}

export interface WrittenInvitation {
	readonly organization: string;
	readonly file: string;
	readonly expiresAt: string;
	/** The id of the request that marks the organization as holding no records. */
	readonly amendment?: string;
}

interface InvitationOptions {
	readonly output: string;
	readonly expiresInHours?: number;
	readonly withoutRecords?: boolean | undefined;
}

const invitationSchema = z.strictObject({ ticket: z.string(), rules: rulesSchema });

/**
 * Returns each organization's file, such as `hospital-b.ticket`.
 * @throws AlthingError `usage.invalid` if two would share one
 */
export function invitationFiles(organizations: readonly string[], directory: string): Map<string, string> {
	const files = new Map<string, string>();
	for (const organization of organizations) {
		const words = organization.toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu) ?? ["invitation"];
		const file = join(directory, `${words.join("-")}.ticket`);
		if (files.has(file))
			throw new AlthingError(
				"usage.invalid",
				`"${files.get(file)}" and "${organization}" would both get the file ${file}. Invite them separately, with different --output folders.`,
			);
		files.set(file, organization);
	}
	return files;
}

/** Invites each organization, and writes a file that only this user can read. It replaces an earlier invitation. */
export async function writeInvitations(
	node: RpcClient,
	organizations: readonly string[],
	{ output, expiresInHours, withoutRecords }: InvitationOptions,
): Promise<WrittenInvitation[]> {
	const files = invitationFiles(organizations, output);
	const inForce = (await node.call("federation.show", {})).rules as Rules;
	await makeOutputFolder(output);

	// One amendment marks all of them, because a second would replace the first.
	const isMarked = (name: string) => inForce.membersWithoutRecords?.includes(name);
	const marks =
		withoutRecords && !organizations.every(isMarked) ? draftMarks(inForce, organizations) : undefined;
	const amendment = marks && (await node.call("federation.amend", { rules: marks })).requestId;
	const rules = marks === undefined ? inForce : amendedRules(inForce, marks);

	const written: WrittenInvitation[] = [];
	for (const [file, organization] of files) {
		const { ticket, expiresAt } = await node.call("federation.invite", { organization, expiresInHours });
		const hint =
			"# An invitation. Keep it private, and read it with: althing federation join --dry-run --ticket-file FILE";
		// A file that exists would keep its mode.
		await rm(file, { force: true });
		await writeInPlace(file, `${hint}\n${stringify({ ticket, rules }, { lineWidth: 0 })}`, {
			mode: 0o600,
			flag: "wx",
		});
		written.push({ organization, file, expiresAt, ...(amendment && { amendment }) });
	}
	return written;
}

/**
 * Reads an invitation file, or a file with a bare ticket.
 * @throws AlthingError `usage.invalid_file`, or as {@link readInput}
 */
export async function readInvitation(file: string): Promise<Invitation> {
	const text = await readInput(file);
	if (!/^ticket:/m.test(text)) return { ticket: text.trim() };
	return readYaml(text, invitationSchema, { file, code: "usage.invalid_file" }).data;
}
