/** `althing decryption`: manages threshold decryption requests. */

import type { Command } from "commander";
import type { OpeningRequest, OpeningView } from "../../api/federation/decryption.ts";
import { requestIdOf } from "../../threshold/requests/openingRequestId.ts";
import type { Output } from "../common/output.ts";
import type { Bind } from "../common/session.ts";
import { printable, shortId, table, timeText } from "../common/text.ts";

export function registerDecryption(program: Command, bind: Bind): void {
	const decryption = program
		.command("decryption")
		.alias("opening")
		.description("manage requests to decrypt files with the federation's key");

	bind(
		decryption.command("ls").description("list incoming and outgoing decryption requests"),
		async ({ client, out }) => {
			const answer = await (await client()).call("opening.list", {});
			out.result(answer, ({ waiting, own }) => [waitingText(waiting, out), ownText(own, out)].join("\n\n"));
		},
	);

	bind(
		decryption
			.command("approve <request>")
			.description("approve a decryption request on behalf of this organization"),
		async ({ client, out }, [request = ""]) => {
			const answer = await (await client()).call("opening.approve", { request });
			out.result(answer, (value) => `Approved: ${requestText(value)}`);
		},
	);

	bind<{ reason?: string }>(
		decryption
			.command("reject <request>")
			.description("reject a decryption request on behalf of this organization")
			.option("--reason <text>", "reason to send to the requester"),
		async ({ client, out }, [request = ""], { reason }) => {
			const answer = await (await client()).call("opening.reject", { request, reason });
			out.result(answer, (value) => `Rejected: ${requestText(value)}`);
		},
	);

	bind(
		decryption.command("withdraw <request>").description("withdraw one of this organization's requests"),
		async ({ client, out }, [request = ""]) => {
			const answer = await (await client()).call("opening.withdraw", { request });
			out.result(answer, ({ files }) => `Withdrawn: ${fileNames(files)}`);
		},
	);

	bind(
		decryption
			.command("log")
			.description("list the signatures and decryptions that used this organization's key share"),
		async ({ client, out }) => {
			const answer = await (await client()).call("opening.log", {});
			out.result(answer, ({ uses }) =>
				table(
					["TIME", "KIND", "SUBJECT", "REQUESTED BY", "APPROVED BY"],
					uses.map((use) => [timeText(use.at), use.kind, use.subject, use.organization, use.by]),
					"This organization's key share has not been used.",
					out.colors.bold,
				),
			);
		},
	);
}

/** Returns a one-line progress summary of an outgoing request. */
export function openingLine({ state, agreed, needed, waiting, refused }: OpeningView): string {
	const names = (members: readonly { organization: string }[]) =>
		members.map(({ organization }) => printable(organization)).join(", ");
	const parts = [
		`${agreed.length} of ${needed} organizations agree${agreed.length > 0 ? ` (${names(agreed)})` : ""}`,
	];
	if (state === "waiting" && waiting.length > 0) parts.push(`waiting for approval from ${names(waiting)}`);
	for (const { organization, reason } of refused)
		parts.push(`${printable(organization)} refuses: ${printable(reason)}`);
	return parts.join("; ");
}

function waitingText(waiting: readonly OpeningRequest[], out: Output): string {
	return table(
		["REQUEST", "REQUESTED BY", "FILES", "ENCRYPTED", "NOTE"],
		waiting.map(({ id, asker, organization, files, sealedAt, note }) => [
			shortId(requestIdOf({ id, asker })),
			organization,
			fileNames(files),
			timeText(sealedAt),
			note,
		]),
		"No incoming requests.",
		out.colors.bold,
	);
}

function ownText(own: readonly OpeningView[], out: Output): string {
	return table(
		["OUTGOING", "FILES", "STATE", "AGREED"],
		own.map(({ id, files, state, agreed, needed }) => [
			shortId(id),
			fileNames(files),
			state,
			`${agreed.length} of ${needed}`,
		]),
		"No outgoing requests.",
		out.colors.bold,
	);
}

function requestText({ organization, files }: OpeningRequest): string {
	return `${printable(organization)} asked to decrypt ${printable(fileNames(files))}.`;
}

function fileNames(files: readonly { name: string }[]): string {
	return files.map(({ name }) => name).join(", ");
}
