import { Command } from "commander";
import { expect, it } from "vitest";
import { registerAuditLog } from "#node/cli/commands/auditLog.ts";
import { stubSession } from "./stubSession.ts";

const entry = {
	index: 7,
	time: "2026-01-02T03:04:05.000Z",
	type: "budget.charged",
	facts: { round: 47, attempt: 0, rounds: 100 },
};

async function audit(...words: string[]): Promise<string> {
	const { session, printed } = stubSession({
		"audit.entries": () => ({ entries: [entry], next: 8, size: 8 }),
		"audit.show": () => ({ entry, leafHash: "ab" }),
	});
	const program = new Command();
	registerAuditLog(program, (command, handler) =>
		command.action(async () => {
			await handler(session, command.args, command.opts() as never);
		}),
	);
	await program.parseAsync(words, { from: "user" });
	return printed.join("");
}

it("numbers rounds and attempts from 1, as job watch does", async () => {
	expect(await audit("tail")).toContain("round=48 attempt=1 rounds=100");
});

it("shows an entry's stored round beside its number", async () => {
	expect(await audit("show", "7")).toMatch(/^round: +48 \(stored as 47\)$/m);
});
