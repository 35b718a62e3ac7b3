/** The wording of a report that is requested again. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { Reports } from "#node/compliance/reporting/reports.ts";
import { openStore } from "#node/store/index.ts";
import { recipeIn } from "#src/compliance/reporting/recipe.ts";
import { WORDING } from "#src/compliance/wordings.ts";

it("rebuilds an earlier report in its own wording, and a new one in the current wording", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-reports-"));
	const store = await openStore({ directory, key: new Uint8Array(32) });
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});
	await store.audit.append({ type: "node.stopped", facts: {} });
	const earlier = store.audit.size;
	await store.audit.append({
		type: "report.made",
		facts: { laws: ["gdpr"], format: "json", logSize: earlier, sha256: "0".repeat(64) },
	});
	await store.audit.append({
		type: "report.made",
		facts: { laws: ["gdpr"], format: "json", logSize: earlier + 1, sha256: "0".repeat(64), wording: 2 },
	});

	const reports = new Reports(store);
	const context = { caller: { tokenName: "officer" }, signal: new AbortController().signal } as CallContext;
	const wordingAt = async (logSize: number) => {
		const { base64 } = await reports.make(
			{ laws: ["gdpr"], scope: {}, integrity: { verified: true }, format: "json", logSize },
			context,
		);
		return recipeIn(Buffer.from(base64, "base64")).wording;
	};

	expect(await wordingAt(earlier + 1)).toBe(2);
	expect(await wordingAt(earlier + 2)).toBe(WORDING);
	expect(await wordingAt(earlier)).toBeUndefined();
	const made = await store.audit.latest(2, { types: ["report.made"] });
	expect(made.map(({ facts }) => facts.resultsSha256?.length)).toEqual([64, 64]);
	expect(made.map(({ facts }) => facts.wording)).toEqual([WORDING, undefined]);
});
