/** `althing token`: manages the access tokens of the admin RPC. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { Role } from "../../api/common.ts";
import { MAX_TOKEN_DAYS } from "../../api/endingSoon.ts";
import { roles } from "../../api/roles.ts";
import type { Bind } from "../common/session.ts";
import { table, timeText } from "../common/text.ts";

export function parseDays(text: string): number {
	const days = Number(text);
	if (/^\d+$/.test(text) && days >= 1 && days <= MAX_TOKEN_DAYS) return days;
	throw new InvalidArgumentError(`It must be a whole number from 1 to ${MAX_TOKEN_DAYS}.`);
}

function signInText({ url }: { readonly url?: string | undefined }): string {
	return url === undefined
		? "The dashboard has no fixed address: its port changes at each restart. To get an address that you can bookmark, set dashboard.port in node.yaml and restart the node. You can then sign in with the token at http://127.0.0.1:PORT/dashboard/."
		: `Use it to sign in to the dashboard at ${url}`;
}

export function registerToken(program: Command, bind: Bind): void {
	const token = program.command("token").description("manage access tokens for the admin RPC");

	bind<{ role: Role; expiresInDays: number }>(
		token
			.command("create <name>")
			.description("create an access token; it is printed only once")
			.addOption(
				new Option("--role <role>", "role that the token grants").choices(roles).makeOptionMandatory(),
			)
			.option(
				"--expires-in-days <days>",
				`days until the token expires, from 1 to ${MAX_TOKEN_DAYS}`,
				parseDays,
				90,
			),
		async ({ client, out }, [name = ""], { role, expiresInDays }) => {
			const created = await (await client()).call("token.create", { name, role, expiresInDays });
			out.result(created, (value) => value.token);
			out.note(
				`Store the token in a file that only you can read. It expires ${timeText(created.view.expiresAt!)}.`,
			);
			if (created.signIn !== undefined) out.note(signInText(created.signIn));
		},
	);

	bind(token.command("ls").description("list access tokens"), async ({ client, out }) => {
		const answer = await (await client()).call("token.list", {});
		out.result(answer, ({ tokens }) =>
			table(
				["ID", "NAME", "ROLE", "CREATED", "EXPIRES", "REVOKED"],
				tokens.map((one) => [
					one.id,
					one.name,
					one.role,
					timeText(one.createdAt),
					one.expiresAt === null ? "never" : timeText(one.expiresAt),
					one.revokedAt === null ? undefined : timeText(one.revokedAt),
				]),
				"No tokens.",
				out.colors.bold,
			),
		);
	});

	bind(
		token
			.command("rotate <token>")
			.description(
				"replace a token, given by name or ID, with a new one; the old token stops working immediately",
			),
		async ({ client, out }, [which = ""]) => {
			const rotated = await (await client()).call("token.rotate", { token: which });
			if ("file" in rotated) {
				out.result(rotated, ({ file }) => `${file} holds the new token.`);
				return;
			}
			out.result(rotated, (value) => value.token);
			if (rotated.view.expiresAt !== null)
				out.note(`Replace the old token with this one. It expires ${timeText(rotated.view.expiresAt)}.`);
		},
	);

	bind(
		token.command("revoke <id>").description("revoke an access token"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("token.revoke", { id }), (view) => `Revoked ${view.name}.`);
		},
	);
}
