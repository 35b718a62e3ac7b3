/** `althing audit export|prove|policy|checkpoint|witnesses`: evidence from the audit log, for people outside. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import type { Command } from "commander";
import { AlthingError } from "../../../crypto/error.ts";
import type { CheckpointView, WitnessingView } from "../../api/compliance/auditProofs.ts";
import { parseInteger } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { readInput } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import type { Bind, Session } from "../common/session.ts";
import { printable, shortPeer, table, timeText } from "../common/text.ts";
import { registerAuditVerify } from "./auditVerify.ts";

interface FileOptions {
	readonly output?: string;
	readonly force?: true;
}

interface ExportOptions extends FileOptions {
	readonly from?: number;
	readonly to?: number;
	readonly known?: string[];
}

export function registerAuditProofs(audit: Command, bind: Bind): void {
	registerAuditVerify(audit, bind);
	bind<ExportOptions>(
		audit
			.command("export")
			.description("write the log, or a range of it, as a bundle that verifies offline")
			.option("--from <index>", "the first entry (default: 0)", parseInteger)
			.option("--to <index>", "stop before this entry", parseInteger)
			.option("--known <checkpoint...>", "files of checkpoints that the auditor holds, to link a range with")
			.option("--output <file>", "where to write (default: audit.bundle)")
			.option("--force", "replace the file"),
		(session, _, options) => exportBundle(session, options),
	);
	bind<FileOptions>(
		audit
			.command("prove")
			.argument("<index>", "of the entry", parseInteger)
			.description("prove one entry to somebody who may not see the others")
			.option("--output <file>", "where to write (default: entry-INDEX.tlog-proof)")
			.option("--force", "replace the file"),
		async ({ client, out }, [index], { output = `entry-${index}.tlog-proof`, force }) => {
			if (!force) requireNew(output);
			const { proof, checkpoint } = await (await client()).call("audit.prove", { index: Number(index) });
			await writeWhole(output, proof);
			out.result({ file: output, checkpoint }, () => writtenText(output, `entry ${index}`, checkpoint, ""));
		},
	);
	bind(
		audit
			.command("policy [member]")
			.description("print the keys to verify this node's log with, or a member's"),
		async ({ client, out }, [member]) => {
			const answer = await (await client()).call("audit.policy", { member });
			out.result(answer, ({ policy }) => policy.trimEnd());
		},
	);
	bind(
		audit
			.command("checkpoint [member]")
			.description("print a checkpoint of this node's log, or the last of a member's that it has witnessed"),
		async ({ client, out }, [member]) => {
			const answer = await (await client()).call("audit.checkpoint", { member });
			out.result(answer, ({ note }) => note.trimEnd());
		},
	);
	bind(
		audit
			.command("witnesses")
			.description("how far each log is cosigned. Exit code 1 if a member's log contradicts itself"),
		async ({ client, out }) => {
			const view = await (await client()).call("audit.witnesses", {});
			out.result(view, () => witnessesText(view, out));
			return view.logs.some(({ member, alarm }) => member && alarm) ? exitCodes.failed : exitCodes.ok;
		},
	);
}

async function exportBundle({ client, out }: Session, options: ExportOptions): Promise<void> {
	const { output = "audit.bundle", from = 0, known = [] } = options;
	if (!options.force) requireNew(output);
	const { parseCheckpoint } = await import("../../../src/audit/notes/checkpoint.ts");
	const { parseNote } = await import("../../../src/audit/notes/signedNote.ts");
	const knownSizes = (await Promise.all(known.map(readInput))).map(
		(note) => parseCheckpoint(parseNote(note).text).size,
	);
	const node = await client();
	const { header, to, checkpoint } = await node.call("audit.export", {
		from,
		to: options.to,
		knownSizes,
	});
	async function* pieces() {
		yield header;
		for (let next = from; next < to; ) {
			const page = await node.call("audit.leaves", { from: next, to });
			yield page.lines;
			next = page.next;
		}
	}
	await writeWhole(output, pieces());
	const flags = to - from < checkpoint.size ? " --partial" : "";
	out.result({ file: output, from, to, checkpoint }, () =>
		writtenText(output, `entries ${from} to ${to - 1}`, checkpoint, flags),
	);
}

function requireNew(path: string): void {
	if (existsSync(path))
		throw new AlthingError("usage.file_exists", `${path} exists. Choose another --output, or --force.`, {
			path,
		});
}

/** An export that broke off must not be taken for a log that was cut. */
async function writeWhole(path: string, content: string | AsyncIterable<string>): Promise<void> {
	const unfinished = `${path}.${randomUUID()}.unfinished`;
	try {
		await writeFile(unfinished, content, { flag: "wx", mode: 0o600, flush: true });
		await rename(unfinished, path);
	} catch (cause) {
		await rm(unfinished, { force: true });
		if (cause instanceof AlthingError) throw cause;
		const { code } = cause as NodeJS.ErrnoException;
		throw new AlthingError("usage.unwritable_file", `Cannot write ${path}: ${code}.`, { path }, { cause });
	}
}

function writtenText(
	path: string,
	what: string,
	{ size, cosignatures, required }: CheckpointView,
	flags: string,
): string {
	const file = printable(path);
	const signed =
		required === 0 ? "signed by this node alone" : `cosigned by ${cosignatures} (${required} needed)`;
	const next =
		cosignatures < required
			? "That is too few for the federation's policy. `althing audit witnesses` shows how far the log is cosigned."
			: `To check it: \`althing audit verify ${file} --policy POLICY${flags}\`. \`althing audit policy\` prints a policy.`;
	return `${file} holds ${what} of ${size}, ${signed}.\n${next}`;
}

function witnessesText({ size, signedSize, required, logs }: WitnessingView, out: Output): string {
	const rows = logs.map(({ organization, peer, self, member, cosignedSize, alarm }) => [
		member ? organization : `${organization} (former member)`,
		shortPeer(peer),
		cosignedSize,
		self ? `${required} or more others` : "this node",
		alarm?.reason,
	]);
	const alone = required === 0;
	return [
		`This node's log has ${size} entries, of which ${signedSize} are signed.`,
		table(
			["LOG OF", "NODE", "ENTRIES", "COSIGNED BY", "ALARM"],
			alone ? rows.slice(1) : rows,
			"There is no other member to witness it.",
			out.colors.bold,
		),
		...logs.flatMap(({ alarm }) =>
			alarm
				? [
						`${timeText(alarm.at)} ${out.colors.red(printable(alarm.message))} --json gives both checkpoints.\n${alarm.remedy}`,
					]
				: [],
		),
	].join("\n\n");
}
