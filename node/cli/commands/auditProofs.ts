/** `althing audit export|prove|policy|checkpoint|witnesses`: audit log evidence for external auditors. */
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { quotePath } from "#src/shell.ts";
import type { CheckpointView, WitnessingView } from "../../api/compliance/auditProofs.ts";
import { progressOf } from "../analyze/progress.ts";
import { parseInteger } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { readInput } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import { requireNew, unwritable, writeWhole } from "../common/outputFiles.ts";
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
			.description("export the log, or a range of it, as a bundle that can be verified offline")
			.option("--from <index>", "first entry to export (default: 0)", parseInteger)
			.option("--to <index>", "stop before this entry", parseInteger)
			.option(
				"--known <checkpoint...>",
				"checkpoint files that the auditor holds; the bundle proves consistency with them",
			)
			.option("--output <file>", "output file (default: audit.bundle)")
			.option("--force", "overwrite an existing file"),
		(session, _, options) => exportBundle(session, options),
	);
	bind<FileOptions>(
		audit
			.command("prove")
			.argument("<index>", "index of the entry", parseInteger)
			.description("write an inclusion proof for one entry, without revealing the others")
			.option("--output <file>", "output file (default: entry-INDEX.tlog-proof)")
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [index], { output = `entry-${index}.tlog-proof`, force }) => {
			requireNew(output, force);
			const { proof, checkpoint } = await (await client()).call("audit.prove", { index: Number(index) });
			await writeEvidence(output, proof);
			out.result({ file: output, checkpoint }, () => writtenText(output, `entry ${index}`, checkpoint, ""));
		},
	);
	bind(
		audit
			.command("policy [member]")
			.description("print the public keys needed to verify the audit log of this node or of a member"),
		async ({ client, out }, [member]) => {
			const answer = await (await client()).call("audit.policy", { member });
			out.result(answer, ({ policy }) => policy.trimEnd());
		},
	);
	bind(
		audit
			.command("checkpoint [member]")
			.description(
				"print a signed checkpoint of this node's log, or the latest one that it cosigned for a member's log",
			),
		async ({ client, out }, [member]) => {
			const answer = await (await client()).call("audit.checkpoint", { member });
			out.result(answer, ({ note }) => note.trimEnd());
		},
	);
	bind(
		audit
			.command("witnesses")
			.description(
				"show how much of each member's audit log is cosigned; exit code 1 if one is inconsistent",
			),
		async ({ client, out }) => {
			const view = await (await client()).call("audit.witnesses", {});
			out.result(view, () => witnessesText(view, out));
			return view.logs.some(({ member, alarm }) => member && alarm) ? exitCodes.failed : exitCodes.ok;
		},
	);
}

async function exportBundle({ client, out }: Session, options: ExportOptions): Promise<void> {
	const { output = "audit.bundle", from = 0, known = [] } = options;
	requireNew(output, options.force);
	const { parseCheckpoint } = await import("#src/audit/notes/checkpoint.ts");
	const { parseNote } = await import("#src/audit/notes/signedNote.ts");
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
		let show: ReturnType<typeof progressOf> | undefined;
		for (let next = from; next < to;) {
			const page = await node.call("audit.leaves", { from: next, to });
			yield page.lines;
			next = page.next;
			if (next < to && !out.json) show ??= progressOf("Exporting", process.stderr, undefined, "entries");
			show?.(next - from, to - from);
		}
	}
	await writeEvidence(output, pieces());
	const flags = to - from < checkpoint.size ? " --partial" : "";
	out.result({ file: output, from, to, checkpoint }, () =>
		writtenText(output, `entries ${from} to ${to - 1}`, checkpoint, flags),
	);
}

/** Writes atomically, so that an interrupted export is not mistaken for a truncated log. */
async function writeEvidence(path: string, content: string | AsyncIterable<string>): Promise<void> {
	try {
		await writeWhole(path, content, 0o600);
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		throw unwritable(path, String((cause as NodeJS.ErrnoException).code));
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
		required === 0 ? "signed by this node only" : `cosigned by ${cosignatures} (${required} needed)`;
	const next =
		cosignatures < required
			? "The federation's policy requires more cosignatures. Run `althing audit witnesses` to see how much of the log is cosigned."
			: `Verify it with \`althing audit verify ${quotePath(path)} --policy POLICY${flags}\`. \`althing audit policy\` prints a policy.`;
	return `${file} contains ${what} of ${size}, ${signed}.\n${next}`;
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
			"There is no other member to cosign this node's log.",
			out.colors.bold,
		),
		...logs.flatMap(({ alarm }) =>
			alarm
				? [
						`${timeText(alarm.at)} ${out.colors.red(printable(alarm.message))} Add --json to see both checkpoints.\n${alarm.remedy}`,
					]
				: [],
		),
	].join("\n\n");
}
