import { expect, it } from "vitest";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { assess } from "#test/src/compliance/assessEntries.ts";
import { KEPT, written } from "#test/src/compliance/keptLog.ts";
import { MINUTE_MS, openSite } from "./site.ts";

it.each([0, 1])("a first backup is due a day after a dataset is added: %d datasets", async (length) => {
	const log = written(KEPT.filter(({ type }) => type !== "backup.made"));
	const site = await openSite([]);
	const datasets = Array.from({ length }, () => ({ addedAt: new Date().toISOString() }));
	site.set({
		"data.list": { datasets },
		"compliance.status": assess(log, { laws: LAWS, scope: {}, integrity: { verified: true } }),
	});
	await site.pass(23 * 60 * MINUTE_MS);
	expect(await site.firing()).not.toContain("backup.old");

	await site.restart();
	await site.pass(2 * 60 * MINUTE_MS);
	expect((await site.firing()).includes("backup.old")).toBe(length > 0);
});
