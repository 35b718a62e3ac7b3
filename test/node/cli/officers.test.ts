/** The commands that set up a privacy officer's work. */
import { Command } from "commander";
import { expect, it } from "vitest";
import { registerApproval } from "#node/cli/commands/approval.ts";
import { registerToken } from "#node/cli/commands/token.ts";
import type { Bind } from "#node/cli/common/session.ts";
import { dashboardSettings } from "#node/config/dashboard.ts";
import { DashboardOnDemand } from "#node/rpc/dashboard/onDemand.ts";
import { stubSession } from "./stubSession.ts";

const AT = "2027-01-12T23:21:31.456Z";

async function run(line: string, answers: Parameters<typeof stubSession>[0]): Promise<string> {
	const { session, printed } = stubSession(answers);
	const program = new Command().exitOverride().configureOutput({ writeErr: () => {} });
	const bind: Bind = (command, handler) =>
		command.action(async () => void (await handler(session, command.args, command.opts() as never)));
	registerApproval(program, bind);
	registerToken(program, bind);
	await program.parseAsync(line.split(" "), { from: "user" });
	return printed.join("");
}

it("drafts a standing approval from a job's name", async () => {
	const id = "a".repeat(32);
	const grant = (name: string) =>
		run(`approval grant --like ${name} --until 2027-12-31`, {
			"job.list": () => ({ jobs: [{ id, name: "f1", state: "proposed", createdAt: AT }] }),
			"approval.choices": ({ job }: { job: string }) => Promise.reject(new Error(`asked for ${job}`)),
		});
	await expect(grant("f1")).rejects.toThrow(`asked for ${id}`);
	await expect(grant("f2")).rejects.toMatchObject({ code: "job.not_found" });
});

it.each([
	[{}, undefined, /set dashboard.port/],
	[{ port: 7421 }, undefined, /at http:..127.0.0.1:7421.dashboard/],
	[{}, { host: "::1", port: 8443, tls: {} }, /at https:..\[::1\]:8443.dashboard/],
	[{ tokenSignIn: false }, undefined, /It expires 2027-01-12 23:21Z.\s*$/],
])("says where a new token signs in, with %o and %o", async (given, http, text) => {
	const signIn = new DashboardOnDemand({
		settings: dashboardSettings.parse(given),
		http,
	} as never).tokenSignIn();
	const created = { token: "secret", view: { expiresAt: AT }, signIn };
	expect(await run("token create ann --role auditor", { "token.create": () => created })).toMatch(text);
});

it("takes a token's lifetime from 1 to 366 days, and names that range", async () => {
	const create = (days: string) =>
		run(`token create ann --role auditor --expires-in-days ${days}`, {
			"token.create": () => ({ token: "secret", view: { expiresAt: AT } }),
		});
	for (const days of ["1", "366"]) expect(await create(days)).toContain("secret");
	for (const days of ["0", "0.001", "367"]) await expect(create(days)).rejects.toThrow("from 1 to 366");
});
