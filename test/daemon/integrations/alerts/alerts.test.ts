/** Whole nodes, and the programs that their alerts go to. */
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { stringify } from "yaml";
import { runCli } from "#test/node/cli/cli.ts";
import {
	KEY,
	mailReceiver,
	SECRET,
	TRUSTED,
	webhookReceiver,
} from "#test/node/integrations/alerts/receivers.ts";
import { Fleet, type FleetNode } from "../../fleet.ts";
import { isSkipped, startAlertmanager, startRsyslog } from "./collectors.ts";

const timeout = 120_000;
const eventually = (holds: () => unknown) => vi.waitFor(holds, { timeout: 40_000, interval: 100 });
const alert = (node: FleetNode, ...args: string[]) =>
	runCli(["--data-dir", node.directory, "alert", ...args]);

async function withRoutes(fleet: Fleet) {
	const node = await fleet.add({ organization: "Klinikum Süd", budgets: { epsilon: 1 } });
	const [hook, slow, mail] = [await webhookReceiver(), await webhookReceiver("slow"), await mailReceiver()];
	const [rsyslog, alertmanager] = [await startRsyslog(fleet.base), await startAlertmanager(fleet.base)];
	const syslog = { kind: "syslog", host: "127.0.0.1", port: rsyslog.tlsPort, ...TRUSTED };
	const routes = [
		slow.route,
		hook.route,
		mail.route,
		{ name: "on-call", kind: "alertmanager", url: alertmanager.url, allowPrivate: true },
		{ ...syslog, name: "siem", identity: { certificate: TRUSTED.certificateAuthority, key: "key" } },
		{ ...syslog, name: "plain", port: rsyslog.plainPort, security: "none", facility: 4 },
		{ ...syslog, name: "anonymous" },
	].map((route) => ({ ...route, rules: ["budget.spent", "budget.refused", "node.crashed"] }));
	await appendFile(join(node.directory, "node.yaml"), stringify({ alerts: { routes } }));
	await writeFile(join(node.directory, "secret"), SECRET, { mode: 0o600 });
	await writeFile(join(node.directory, "key"), await readFile(KEY), { mode: 0o600 });
	await node.start();
	await fleet.addDigits();
	return { node, hook, slow, mail, rsyslog, alertmanager };
}

it.skipIf(isSkipped)("tells every route of a spent budget, over two kills", { timeout }, async () => {
	const fleet = await Fleet.empty();
	onTestFinished(() => fleet.end());
	const { node, hook, slow, mail, rsyslog, alertmanager } = await withRoutes(fleet);
	const dataset = "digits-8x8";
	const ask = () =>
		node.call("query.ask", { dataset, query: { kind: "count", privacy: { epsilon: 0.995 } } });
	const told = ({ taken }: typeof hook) => [...new Set(taken.map(({ rule }) => rule))].sort();
	const rules = ["budget.refused", "budget.spent", "node.crashed"];

	slow.status = () => undefined;
	await ask();
	await expect(ask()).rejects.toMatchObject({ code: "budget.exceeded" });
	await node.kill();
	await node.start();
	await eventually(async () => {
		expect(told(hook)).toEqual(rules);
		expect(await alertmanager.active()).toEqual([
			"AlthingBudgetRefused",
			"AlthingBudgetSpent",
			"AlthingNodeCrashed",
		]);
	});
	const listed = await alert(node, "list");
	expect(listed.stdout).toMatch(/critical .* budget\.spent +digits-8x8/);
	expect(listed.stdout).toMatch(/slow +https:\S+ +3 /);

	await node.kill();
	slow.status = () => 204;
	await node.start();
	await node.call("budget.set", { dataset, epsilon: 5, delta: 1e-5 });
	await eventually(async () => {
		expect(told(slow)).toEqual(rules);
		expect(await alertmanager.active()).not.toContain("AlthingBudgetSpent");
		expect(mail.mails.map(({ text }) => text).join()).toContain("Resolved: A privacy budget is spent.");
		expect((await rsyslog.messages()).map(([header]) => header)).toEqual(
			expect.arrayContaining(["tls 1 local0.crit budget.spent", "plain 1 auth.notice budget.spent"]),
		);
	});
	const messages = await rsyslog.messages();
	for (const [, text] of messages) expect(JSON.parse(text!).data.organization).toBe("Klinikum Süd");
	expect(JSON.stringify([hook.bodies, mail.mails, messages])).not.toContain("digits");

	const tested = await alert(node, "test");
	expect(tested).toMatchObject({
		code: 1,
		stdout: expect.stringMatching(/^(\S+: delivered\n){6}anonymous: failed/),
	});
	const { laws } = await node.call("compliance.status", { laws: ["gdpr"] });
	const check = laws[0]?.controls.flatMap(({ checks }) => checks).find(({ id }) => id === "alerts.tested");
	expect(check?.finding).toBe("Alert route “anonymous” failed its last test.");
	const log = JSON.stringify(await node.call("audit.entries", { from: 0, limit: 1000 }));
	expect(log).toContain(`smtp+starttls://127.0.0.1:${mail.route.port}`);
	const { code, stderr } = await node.stop();
	expect(code).toBe(0);
	expect(log + stderr).not.toMatch(/secret-path|olga|whsec_|could not be read/);
});

it("lists a request that waits for a decision, without any route", { timeout }, async () => {
	const fleet = await Fleet.start(2, () => ({ policy: { autoApproveMembers: false } }));
	onTestFinished(() => fleet.end());
	const node = fleet.node(0);
	const decisions = async () =>
		(await node.call("alert.list", { resolved: true })).alerts.filter(
			({ rule }) => rule === "decision.waiting",
		);
	await node.call("federation.create", { name: "fleet" });
	await fleet.join(node, fleet.node(1));
	await eventually(async () =>
		expect(await decisions()).toMatchObject([{ state: "firing", subject: expect.stringContaining("n1") }]),
	);
	const { pending } = await node.call("federation.pending", {});
	await node.call("federation.approve", { requestId: pending[0]!.requestId });
	await eventually(async () => expect(await decisions()).toMatchObject([{ state: "resolved" }]));
	await expect(node.call("alert.test", {})).rejects.toThrow("No alert route is configured");
	expect((await node.stop()).stderr).not.toContain("could not be read");
});
