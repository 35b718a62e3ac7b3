/** `althing audit verify`: verifies an exported file offline, or a node's stored log. */
import { createReadStream } from "node:fs";
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { parseTime } from "../common/arguments.ts";
import { readInput, unreadableFile } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import type { Bind, Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";
import { withCheckProgress } from "../compliance/checkProgress.ts";

interface VerifyOptions {
	readonly policy?: string;
	readonly known?: string[];
	readonly cosignedSince?: string;
	readonly partial?: true;
}

export function registerAuditVerify(audit: Command, bind: Bind): void {
	bind<VerifyOptions>(
		audit
			.command("verify [file]")
			.description(
				"verify an exported log or proof offline, or the node's stored log if no file is given; exit code 1 on failure",
			)
			.option("--policy <file>", "policy file with the keys that you trust")
			.option("--known <checkpoint...>", "earlier checkpoint files that the log must be consistent with")
			.option("--cosigned-since <time>", "ignore cosignatures older than this time", parseTime)
			.option("--partial", "accept a bundle that covers only part of the log"),
		async (session, [file], options) => {
			if (file === undefined && Object.keys(options).length === 0) return verifyStored(session);
			if (file !== undefined && options.policy !== undefined)
				return verifyFile(session.out, file, options.policy, options);
			throw new AlthingError(
				"usage.incomplete",
				"Pass both the file and the keys that you trust: `althing audit verify FILE --policy POLICY`. To get a policy, run `althing audit policy MEMBER`, preferably on another member's node.",
			);
		},
	);
}

async function verifyStored({ client, out }: Session): Promise<void> {
	const node = await client();
	const { flaw, ...found } = await withCheckProgress(node, out, ["log"], node.call("audit.verify", {}));
	if (flaw !== undefined) throw new AlthingError(flaw.code, flaw.message, found);
	out.result(
		found,
		({ size, checkpoints }) => `Verified: ${size} stored entries. Checkpoints compared: ${checkpoints}.`,
	);
}

async function verifyFile(
	out: Output,
	path: string,
	policyPath: string,
	{ known = [], cosignedSince, partial }: VerifyOptions,
): Promise<void> {
	const { parsePolicy } = await import("#src/audit/notes/policy.ts");
	const { verifyExport } = await import("#src/audit/bundle/verify.ts");
	const policy = parsePolicy(Buffer.concat(await Array.fromAsync(piecesOf(policyPath))));
	const found = await verifyExport(piecesOf(path), {
		policy,
		known: await Promise.all(known.map(readInput)),
		cosignedSinceSeconds: cosignedSince === undefined ? undefined : Date.parse(cosignedSince) / 1000,
		partial,
	});
	out.result({ holds: true, ...found }, ({ origin, from, to, size, root, witnesses, entry }) =>
		[
			entry === undefined
				? `Verified: entries ${from} to ${to - 1} of ${size}.`
				: `Verified: entry ${from} of ${size}.\n${printable(entry)}`,
			fields([
				["log", origin],
				["root", root],
				[
					"cosigned by",
					witnesses === 0
						? "no witness, so the log's owner could have rewritten it"
						: `${witnesses} of ${policy.witnesses.size}`,
				],
			]),
		].join("\n"),
	);
	if (found.entry === undefined && known.length === 0 && cosignedSince === undefined)
		out.note("An old copy of the log would also pass. Use --known or --cosigned-since to rule that out.");
}

async function* piecesOf(path: string): AsyncGenerator<Buffer> {
	try {
		yield* createReadStream(path, { highWaterMark: 2 ** 20 });
	} catch (cause) {
		throw unreadableFile(path, cause);
	}
}
