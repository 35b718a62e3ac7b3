import { expect, it } from "vitest";
import { LAWS } from "../../../../src/audit/declarations/laws.ts";
import { assess } from "../../../../src/compliance/assess.ts";
import { KEPT, written } from "../../../src/compliance/keptLog.ts";
import { MINUTE_MS, openSite } from "./site.ts";

it("does not fire backup.old on a node without a dataset", async () => {
	const log = written(KEPT.filter(({ type }) => type === "node.started"));
	const site = await openSite([]);
	site.set({ "compliance.status": assess(log, { laws: LAWS, scope: {}, integrity: { verified: true } }) });
	await site.firing();
	await site.pass(25 * 60 * MINUTE_MS);

	expect(await site.firing()).not.toContain("backup.old");
});
