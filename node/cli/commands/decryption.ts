/** `althing opening ...` */

import type { Command } from "commander";
import type { OpeningRequest, OpeningView } from "../../api/federation/decryption.ts";
import { requestIdOf } from "../../threshold/requests/openingRequestId.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { printable, shortId, table, timeText } from "../common/text.ts";

export function registerOpening(program: Command, bind: Bind): void {
	const opening = program
		.command("opening")
		.description("requests to open what was sealed to the federation (althing model open)");

	bind(
		opening.command("ls").description("list requests: those that wait for this organization, and its own"),
		async ({ client, out }) => {
			const answer = await (await client()).call("opening.list", {});
			out.result(answer, ({ waiting, own }) => [waitingText(waiting, out), ownText(own, out)].join("\n\n"));
		},
	);

	bind(
		opening.command("approve <request>").description("agree to open a file in this organization's name"),
		async ({ client, out }, [request = ""]) => {
			const answer = await (await client()).call("opening.approve", { request });
			out.result(answer, (value) => `This organization agrees: ${requestText(value)}`);
		},
	);

	bind<{ reason?: string }>(
		opening
			.command("reject <request>")
			.description("refuse to open a file in this organization's name")
			.option("--reason <text>", "told to who asked"),
		async ({ client, out }, [request = ""], { reason }) => {
			const answer = await (await client()).call("opening.reject", { request, reason });
			out.result(answer, (value) => `This organization refuses: ${requestText(value)}`);
		},
	);

	bind(
		opening.command("withdraw <request>").description("end an own request"),
		async ({ client, out }, [request = ""]) => {
			const answer = await (await client()).call("opening.withdraw", { request });
			out.result(answer, ({ files }) => `Withdrawn: ${fileNames(files)}`);
		},
	);

	bind(
		opening
			.command("log")
			.description("list what this organization has signed and opened with its share of the key"),
		async ({ client, out }) => {
			const answer = await (await client()).call("opening.log", {});
			out.result(answer, ({ uses }) =>
				table(
					["WHEN", "WHAT", "SUBJECT", "ASKED BY", "AGREED BY"],
					uses.map((use) => [timeText(use.at), use.kind, use.subject, use.organization, use.by]),
					"This organization's share of the key has not been used.",
					out.colors.bold,
				),
			);
		},
	);
}

/** One line on how far an own request is. */
export function openingLine({ state, agreed, needed, waiting, refused }: OpeningView): string {
	const names = (members: readonly { organization: string }[]) =>
		members.map(({ organization }) => printable(organization)).join(", ");
	const parts = [
		`${agreed.length} of ${needed} organizations agree${agreed.length > 0 ? ` (${names(agreed)})` : ""}`,
	];
	if (state === "waiting" && waiting.length > 0) parts.push(`people decide at ${names(waiting)}`);
	for (const { organization, reason } of refused)
		parts.push(`${printable(organization)} refuses: ${printable(reason)}`);
	return parts.join("; ");
}

function waitingText(waiting: readonly OpeningRequest[], out: Output): string {
	return table(
		["REQUEST", "ASKED BY", "FILES", "SEALED", "NOTE"],
		waiting.map(({ id, asker, organization, files, sealedAt, note }) => [
			shortId(requestIdOf({ id, asker })),
			organization,
			fileNames(files),
			timeText(sealedAt),
			note,
		]),
		"Nothing waits for this organization.",
		out.colors.bold,
	);
}

function ownText(own: readonly OpeningView[], out: Output): string {
	return table(
		["OWN REQUEST", "FILES", "STATE", "AGREED"],
		own.map(({ id, files, state, agreed, needed }) => [
			shortId(id),
			fileNames(files),
			state,
			`${agreed.length} of ${needed}`,
		]),
		"This organization asks for nothing.",
		out.colors.bold,
	);
}

function requestText({ organization, files }: OpeningRequest): string {
	return `${printable(organization)} asked to open ${printable(fileNames(files))}.`;
}

function fileNames(files: readonly { name: string }[]): string {
	return files.map(({ name }) => name).join(", ");
}
