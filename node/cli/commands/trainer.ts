/** `althing trainer`: manages custom trainers, which run the organization's own training code. */
import type { FileHandle } from "node:fs/promises";
import { join, resolve, sep } from "node:path";
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { MAX_TOKEN_DAYS } from "../../api/endingSoon.ts";
import type { TrainerView } from "../../api/jobs/trainers.ts";
import { requireNew, unwritable, writeTogether } from "../common/outputFiles.ts";
import type { Bind } from "../common/session.ts";
import { fields, figure, printable, shortId, table, timeText } from "../common/text.ts";
import { formatTrialRound } from "../jobs/trialRoundText.ts";
import { parseDays } from "./token.ts";

interface GrantOptions {
	readonly dataset: string;
	readonly output: string;
	readonly url?: string;
	readonly certificateAuthority?: string;
	readonly expiresInDays: number;
	readonly force?: boolean;
}

export function registerTrainer(program: Command, bind: Bind): void {
	const trainer = program
		.command("trainer")
		.description("manage custom trainers that run your own training code");

	bind(
		trainer
			.command("add <name> <folder> [command...]")
			.description(
				"register and approve a folder's current code as a trainer; the node runs the command after --, if any, on demand",
			),
		async ({ client, out }, [name = "", folder = "", ...command]) => {
			const start = command.length === 0 ? {} : { start: { command, directory: process.cwd() } };
			const added = await (await client()).call("trainer.add", { name, folder: resolve(folder), ...start });
			const text = await trainerText(added);
			out.result(added, () => text);
		},
	);

	bind(trainer.command("ls").description("list trainers"), async ({ client, out }) => {
		out.result(await (await client()).call("trainer.list", {}), ({ trainers }) =>
			table(
				["NAME", "ATTACHED", "RECORDS", "CODE", "FOLDER"],
				trainers.map((one) => [
					one.name,
					one.attached ? "yes" : one.loadingSince === undefined ? "no" : "loading",
					one.unit === "person" ? `${one.records} persons` : describeRecordCount(one),
					one.code.slice(0, 12),
					one.bundle ? "(came with a job)" : one.folder,
				]),
				"No trainers. Add one with althing trainer add.",
				out.colors.bold,
			),
		);
	});

	bind(
		trainer
			.command("show <name>")
			.description(
				"show a trainer; if its process is connected, also print the `model` section for a job file",
			),
		async ({ client, out }, [name = ""]) => {
			const shown = await (await client()).call("trainer.show", { name });
			const text = await trainerText(shown);
			out.result(shown, () => text);
		},
	);

	bind(
		trainer
			.command("check <name>")
			.description(
				"check that a connected trainer clips each record's gradient separately; spends no budget",
			),
		async ({ client, out }, [name = ""]) => {
			out.result(
				await (await client()).call("trainer.check", { name }),
				({ norm, largest }) =>
					`The trainer passes: one record changed the sum by ${figure(largest)} at most, and gradients are clipped to ${norm}.`,
			);
		},
	);

	registerCredentials(trainer, bind);

	bind(
		trainer
			.command("try <name>")
			.description(
				"test a Flower app or FLARE script by training one round locally and discarding the update",
			),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("trainer.trial", { name }), formatTrialRound);
		},
	);

	for (const [verb, done] of [
		["approve", "Approved"],
		["reject", "Rejected"],
	] as const) {
		bind(
			trainer
				.command(`${verb} <request>`)
				.description(`${verb} training code that was sent with a job; \`althing inbox\` lists the requests`),
			async ({ client, out }, [request = ""]) => {
				out.result(
					await (await client()).call(`trainer.${verb}`, { request }),
					({ name, code }) => `${done} version ${shortId(code)} of trainer ${name}.`,
				);
			},
		);
	}

	bind(
		trainer
			.command("log <name>")
			.description("show the latest output of the processes that the node started for a trainer"),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("trainer.log", { name }), ({ text }) =>
				text
					.trimEnd()
					.split("\n")
					.map((line) => line.split("\t").map(printable).join("\t"))
					.join("\n"),
			);
		},
	);

	bind(
		trainer
			.command("rm <name>")
			.alias("remove")
			.description("remove a trainer, so that jobs can no longer use its code"),
		async ({ client, out }, [name = ""]) => {
			out.result(await (await client()).call("trainer.remove", { name }), () => `Removed ${name}.`);
		},
	);
}

function registerCredentials(trainer: Command, bind: Bind): void {
	bind<GrantOptions>(
		trainer
			.command("grant <name>")
			.description(
				"issue credentials for a trainer to connect from another machine, and revoke its earlier ones",
			)
			.requiredOption("--dataset <name>", "the only dataset that the credentials are valid for")
			.requiredOption("--output <file>", "file to write the credentials to, readable only by you")
			.option(
				"--url <url>",
				"https://HOST:PORT at which the trainer reaches the node (default: trainers.listen)",
			)
			.option(
				"--certificate-authority <file>",
				"PEM file of the private CA that issued the certificate in trainers.listen.tls",
			)
			.option(
				"--expires-in-days <days>",
				`days until the credentials expire, from 1 to ${MAX_TOKEN_DAYS}`,
				parseDays,
				90,
			)
			.option("--force", "replace the file if it exists"),
		async (
			{ client, out },
			[name = ""],
			{ dataset, output, url, certificateAuthority, expiresInDays, force },
		) => {
			requireNew(output, force);
			const authority = certificateAuthority && { certificates: await readAuthority(certificateAuthority) };
			const node = await client();
			const { folder, bundle } = await node.call("trainer.show", { name });
			if (!bundle && resolve(output).startsWith(join(folder, sep)))
				throw unwritable(
					output,
					"it is in the trainer's folder, which is sent to other members. Choose another --output",
				);
			// The file is opened first, so that a wrong path does not revoke the credentials in use.
			const write = async ([file]: readonly FileHandle[]) => {
				const { credentials } = await node.call("trainer.grant", { name, dataset, url, expiresInDays });
				if (authority && credentials.certificates !== undefined)
					out.note(
						"The node uses a generated certificate, so the credentials pin that certificate instead of the certificate authority.",
					);
				await file!.writeFile(`${JSON.stringify({ ...authority, ...credentials }, null, "\t")}\n`);
			};
			await writeTogether([output], write, 0o600).catch((error: NodeJS.ErrnoException) => {
				throw error instanceof AlthingError ? error : unwritable(output, error.code ?? error.message);
			});
			out.result(
				await node.call("trainer.show", { name }),
				() =>
					`Wrote ${output}. Move it to the trainer's machine, keep its mode 600, and set ALTHING_TRAINER_CREDENTIALS to its path.`,
			);
		},
	);

	bind(
		trainer
			.command("revoke <name>")
			.description("revoke a trainer's credentials and disconnect the process that uses them"),
		async ({ client, out }, [name = ""]) => {
			out.result(
				await (await client()).call("trainer.revoke", { name }),
				() => `Trainer ${name} can no longer attach from other machines.`,
			);
		},
	);
}

/** Returns only the file's certificates, in case it also holds a key. */
async function readAuthority(path: string): Promise<string> {
	const { readChain } = await import("../../outbound/certificates.ts");
	return (await readChain(".", path)).join("");
}

/** A Flower app or a FLARE script shows the node no records. */
function describeRecordCount({ records }: TrainerView): number | string | undefined {
	return records === 0 ? "unknown" : records;
}

function processText({ attached, loadingSince, bundle, start, remote }: TrainerView): string {
	if (loadingSince !== undefined)
		return `${attached ? "attached; another is " : ""}loading since ${timeText(loadingSince)}`;
	if (attached) return remote?.address === undefined ? "attached" : `attached from ${remote.address}`;
	if (bundle) return "started in isolation for each job";
	return start === undefined
		? "none; start your training script"
		: `started when needed: ${start.command.join(" ")}`;
}

async function trainerText(trainer: TrainerView): Promise<string> {
	const { name, folder, code, addedAt, unit, model, remote } = trainer;
	const about = fields([
		["trainer", name],
		["folder", folder],
		["code", code],
		["added", addedAt],
		["process", processText(trainer)],
		["credentials", remote && `${remote.tokenId} for dataset ${remote.dataset}, until ${remote.expiresAt}`],
		[unit === "person" ? "persons" : "records", describeRecordCount(trainer)],
	]);
	if (model === undefined) return about;

	const { Document, isSeq, visit } = await import("yaml");
	const section = new Document({ model });
	// One line for each tensor.
	visit(section, {
		Seq(_, list, path) {
			list.flow = isSeq(path.at(-1));
		},
	});
	return `${about}\n\n${section.toString({ flowCollectionPadding: false }).trimEnd()}`;
}
