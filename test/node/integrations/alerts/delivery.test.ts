import { hash } from "node:crypto";
import { chmod, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { parseConfig } from "#node/config/loadConfig.ts";
import { routeChecks } from "#node/monitoring/alertChecks.ts";
import { DAY_MS } from "#src/compliance/evidence/evidence.ts";
import { listen, mailReceiver, SECRET, webhookReceiver } from "./receivers.ts";
import { MINUTE_MS, openSite, spent } from "./site.ts";

async function failingWith(status: number) {
	const hook = await webhookReceiver();
	hook.status = () => status;
	const site = await openSite([hook.route]);
	site.set(spent(10));
	await site.pass();
	return { hook, site };
}

async function tested(route: object, secret = SECRET, mode = 0o640) {
	const site = await openSite([route]);
	await writeFile(join(site.directory, "secret"), secret);
	await chmod(join(site.directory, "secret"), mode);
	return (await site.alerts.test(undefined, "olga")).routes[0]?.error ?? "delivered";
}

describe("the outbox", () => {
	it("backs off, repeats the same event, and enters it once", async () => {
		const { hook, site } = await failingWith(503);
		const attempts = [];
		for (let second = 1; second <= 7; second += 1) {
			await site.pass(1000);
			attempts.push(hook.bodies.length);
		}
		expect(attempts).toEqual([2, 2, 3, 3, 3, 3, 4]);
		const entered = await site.store.audit.latest(9, { types: ["egress.sent"] });
		expect(entered.map(({ facts }) => facts.sha256)).toEqual([hash("sha256", hook.bodies[3]!)]);
		expect(await site.routes()).toMatchObject([{ waiting: 1, lastError: expect.stringContaining("503") }]);
	});

	it("tries once a day after three days, and so delivers when an outage of weeks ends", async () => {
		const { hook, site } = await failingWith(503);
		await site.pass(3 * DAY_MS);
		const attempts = hook.bodies.length;
		await site.pass(DAY_MS - 1);
		expect(hook.bodies).toHaveLength(attempts);
		await site.pass(40 * DAY_MS);
		expect(await site.routes()).toMatchObject([{ waiting: 0, undeliverable: 1 }]);
		expect(routeChecks(site.alerts.routes())).toMatchObject([
			{ state: "warning", remedy: expect.stringContaining("althing alert retry hook") },
		]);

		hook.status = () => 204;
		await site.pass(DAY_MS);
		expect(hook.taken).toMatchObject([{ rule: "budget.spent" }]);
		expect(routeChecks(site.alerts.routes())).toMatchObject([{ state: "ok" }]);
	});

	it("keeps what is rejected until a retry, and its order", async () => {
		const { hook, site } = await failingWith(410);
		expect(await site.routes()).toMatchObject([{ undeliverable: 1 }]);
		await site.pass(3 * DAY_MS);
		site.set({});
		expect(await site.firing()).toEqual(["route.failing"]);
		hook.status = () => 204;
		await site.restart();
		await site.pass(99 * DAY_MS);
		expect(await site.routes()).toMatchObject([{ waiting: 0, undeliverable: 2 }]);
		expect(await site.alerts.retry("hook")).toEqual({ waiting: 2 });
		await site.pass();
		expect(hook.taken.map(({ state }) => state)).toEqual(["firing", "resolved"]);
		expect(await site.firing()).toEqual([]);
	});

	it.each(["smtp", "alertmanager"])("enters an hour's attempts at a failing %s route once", async (kind) => {
		const port = await listen(createServer().on("connection", (socket) => socket.destroy()));
		const where =
			kind === "smtp"
				? { host: "127.0.0.1", port, from: "node@example.org", to: ["olga@example.org"] }
				: { url: `http://127.0.0.1:${port}` };
		const site = await openSite([{ name: "down", kind, allowPrivate: true, ...where }]);
		site.set(spent(10));
		for (let attempt = 0; attempt < 6; attempt++) await site.pass(10 * MINUTE_MS);
		expect(await site.routes()).toMatchObject([{ waiting: 1 }]);
		expect(await site.store.audit.latest(9, { types: ["egress.sent"] })).toHaveLength(1);
	});

	it("lets others pass a message that is never taken", async () => {
		const { hook, site } = await failingWith(500);
		hook.status = ({ rule }) => (rule === "budget.spent" ? 500 : 204);
		site.set(spent(8));
		await site.firing();
		await site.pass(1000);
		expect(hook.taken).toMatchObject([{ rule: "budget.low" }]);
	});

	it("shows what a removed route is owed, and tells new ones what they take of what fires", async () => {
		const { hook, site } = await failingWith(500);
		hook.status = () => 204;
		site.set(spent(8));
		await site.firing();
		const filters = [{ rules: ["budget.low"] }, { rules: ["key.old"] }, { minimumSeverity: "warning" }];
		await site.restart(filters.map((filter, index) => ({ ...hook.route, name: `new${index}`, ...filter })));
		await site.pass();
		expect(hook.taken).toMatchObject([{ rule: "budget.low" }]);
		expect((await site.routes()).at(-1)).toMatchObject({ name: "hook", kind: "removed", undeliverable: 3 });
		await expect(site.alerts.retry("hook")).rejects.toMatchObject({ code: "alert.route_not_found" });
	});

	it("reminds Alertmanager of what fires, and of nothing else", async () => {
		const posts: unknown[] = [];
		const port = await listen(
			createServer(async (request, response) => {
				posts.push([request.url, request.headers.authorization, await json(request)]);
				response.end();
			}),
		);
		const url = `http://127.0.0.1:${port}/prefix/`;
		const site = await openSite([
			{ name: "am", kind: "alertmanager", url, allowPrivate: true, tokenFile: "secret" },
		]);
		for (const answers of [spent(10), {}]) {
			site.set(answers);
			for (const minutes of [0, 5, 5]) await site.pass(minutes * MINUTE_MS);
		}
		expect(posts).toMatchObject(
			["05T00:00", "05T00:00", "01T01:10"].map((end) => [
				"/prefix/api/v2/alerts",
				`Bearer ${SECRET}`,
				[{ endsAt: `2030-03-${end}:00.000Z` }],
			]),
		);
	});
});

describe("a webhook", () => {
	const other = `whsec_${"A".repeat(32)}`;
	it.each([
		["delivered", `${other}\n${SECRET}\n`, 0o640],
		["status 401", other, 0o600],
		["does not contain a signing secret", "whsec_short", 0o600],
		["accessible to other users", SECRET, 0o644],
	])("by its secret: %s", async (outcome, secret, mode) => {
		expect(await tested((await webhookReceiver()).route, secret, mode)).toContain(outcome);
	});

	it.each([
		["allowPrivate: true", { allowPrivate: false }],
		["SELF_SIGNED", { certificateAuthority: undefined }],
		["ENOENT", { secretFile: "missing" }],
	])("gets nothing: %s", async (outcome, changes) => {
		const hook = await webhookReceiver();
		expect(await tested({ ...hook.route, ...changes })).toContain(outcome);
		expect(hook.bodies).toEqual([]);
	});

	it("cannot redirect", async () => {
		const { hook, site } = await failingWith(307);
		expect(hook.bodies).toHaveLength(1);
		expect((await site.routes())[0]?.lastError).toContain("Redirects");
	});
});

describe("mail", () => {
	it.each(["starttls", "tls"])("arrives by %s", async (security) => {
		const { route, mails } = await mailReceiver({ secure: security === "tls" });
		expect(await tested({ ...route, security })).toBe("delivered");
		expect(mails).toEqual([{ secure: true, text: expect.stringContaining("rule: test") }]);
	});

	it.each([
		["without STARTTLS", { disabledCommands: ["STARTTLS"] }, {}],
		["without EHLO", { disabledCommands: ["EHLO"] }, {}],
		["with an unknown certificate", {}, { certificateAuthority: undefined }],
	])("and password stay here, for a server %s", async (_, options, changes) => {
		const { route, mails, logins } = await mailReceiver(options);
		expect(await tested({ ...route, ...changes })).toMatch(/Could not establish TLS|answered 500/);
		expect([...logins, ...mails]).toEqual([]);
	});

	it.each([
		["refused the login", ["olga"], "wrong"],
		["answered 550", ["nobody"], SECRET],
		["refused 1 of 2", ["olga", "nobody"], SECRET],
	])("fails: %s", async (outcome, users, password) => {
		const { route } = await mailReceiver();
		expect(await tested({ ...route, to: users.map((user) => `${user}@example.org`) }, password)).toContain(
			outcome,
		);
	});
});

describe("the example of the docs", async () => {
	const page = await readFile(join(import.meta.dirname, "../../../../docs/how-to/integrations.md"), "utf8");
	const example = `organization: { name: A }\n${/```yaml\n([^`]+)/.exec(page)?.[1]}`;

	it("is valid", () => expect(parseConfig(example, "node.yaml").alerts.routes).toHaveLength(4));

	it.each([
		["secretFile", "secretFil", "did you mean secretFile"],
		["name: siem", "name: tickets", "route names must be unique"],
		["kind: smtp", "kind: mail", "smtp"],
		["kind: smtp", "kind: smtp\n      security: none", "must be one of starttls, tls"],
		["https://", "https://me:secret@", "must not contain a user name"],
		["https://", "", "https:// or http://"],
		["siem.internal", "siem.internal:514", "without a port"],
		["budget.spent", "budget.spend", "did you mean budget.spent"],
	])("is refused with %j as %j", (right, wrong, message) => {
		expect(() => parseConfig(example.replace(right, wrong), "node.yaml")).toThrow(message);
	});
});
