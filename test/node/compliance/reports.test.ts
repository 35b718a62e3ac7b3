import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { Reports } from "#node/compliance/reporting/reports.ts";
import { openStore } from "#node/store/index.ts";

it("logs the digests of a report, and repeats it on the same entries", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), "althing-reports-"));
	await using cleanup = new AsyncDisposableStack();
	const store = await openStore({ directory: directory.path, key: new Uint8Array(32) });
	cleanup.defer(() => store.close());
	await store.audit.append({ type: "node.stopped", facts: {} });

	const reports = new Reports(store);
	const context = { caller: { tokenName: "officer" }, signal: new AbortController().signal } as CallContext;
	const request = { laws: ["gdpr"], scope: {}, integrity: { verified: true }, format: "json" } as const;
	const first = await reports.make(request, context);
	expect(await reports.make({ ...request, logSize: first.logSize }, context)).toEqual(first);

	const [made] = await store.audit.latest(1, { types: ["report.made"] });
	expect(made!.facts).toMatchObject({
		sha256: first.sha256,
		resultsSha256: expect.stringMatching(/^[0-9a-f]{64}$/),
	});
});
