/** `althing session`: lists and ends dashboard sessions. */
import type { Command } from "commander";
import type { Bind } from "../common/session.ts";
import { table, timeText } from "../common/text.ts";

export function registerSessions(program: Command, bind: Bind): void {
	const session = program.command("session").description("manage dashboard sessions");

	bind(session.command("ls").description("list open dashboard sessions"), async ({ client, out }) => {
		out.result(await (await client()).call("session.list", {}), ({ sessions }) =>
			table(
				["ID", "PERSON OR TOKEN", "ROLE", "OPENED", "EXPIRES"],
				sessions.map((one) => [one.id, one.actor, one.role, timeText(one.openedAt), timeText(one.expiresAt)]),
				"No sessions.",
				out.colors.bold,
			),
		);
	});

	bind(
		session
			.command("revoke <id>")
			.description(
				"end one session by its ID, or all sessions of a token (by name) or of a single sign-on user (sso:ID)",
			),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("session.revoke", { id }), ({ sessions }) =>
				sessions.length === 1 ? "Ended 1 session." : `Ended ${sessions.length} sessions.`,
			);
		},
	);
}
