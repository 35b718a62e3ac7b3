/** A node is interrupted while it takes a seat, and while it abandons its federation. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { abandonFederation } from "../../node/backup/abandon.ts";
import { storedSeat } from "../../node/federation/seat.ts";
import { LINKS, storedChain, storeLinks } from "../../node/federation/storedChain.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { openStore, rewriteStore, STORE_FOLDER, type Store } from "../../node/store/index.ts";
import { CharterChain } from "../../protocols/federation/index.ts";
import { runCli } from "../node/cli/cli.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

vi.mock(import("../../node/store/index.ts"), async (original) => {
	const store = await original();
	return { ...store, rewriteStore: vi.fn(store.rewriteStore) };
});
vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 });

let fleet: Fleet;
let [founder, partner] = [] as unknown as [FleetNode, FleetNode];

beforeEach(async () => {
	fleet = await Fleet.start(2);
	[founder, partner] = [fleet.node(0), fleet.node(1)];
	await fleet.found({ minimumCohort: 2, sumsOfTwo: true });
});

afterEach(() => fleet?.end());

const passphraseOf = async (node: FleetNode) => (await readFile(node.passphraseFile, "utf8")).trim();

async function althing(node: FleetNode, ...args: string[]): Promise<void> {
	const { code, stderr } = await runCli(["--data-dir", node.directory, ...args]);
	expect(code, stderr).toBe(0);
}

async function withStore<T>(node: FleetNode, use: (store: Store) => Promise<T>): Promise<T> {
	const { directory } = node;
	const { storeKey } = await openKeystore({ directory, passphrase: await passphraseOf(node) });
	const store = await openStore({ directory: join(directory, STORE_FOLDER), key: storeKey });
	return use(store).finally(() => store.close());
}

it("knows where to ask for its seat from a backup made as soon as the partner had joined", async () => {
	await althing(founder, "backup", join(fleet.base, "backup"));
	await founder.kill();
	await rm(founder.directory, { recursive: true });
	await althing(founder, "restore", join(fleet.base, "backup"), "--passphrase-file", founder.passphraseFile);

	const seat = await withStore(founder, async ({ journal }) => storedSeat((await journal.state()).records));
	expect(seat?.members).toEqual([
		{
			peer: partner.peer,
			addresses: expect.arrayContaining([expect.stringContaining(`/tcp/${partner.port}`)]),
		},
	]);
});

it("gives a successor its seat after a crash between two links of the chain", async () => {
	const chain = await partner
		.stop()
		.then(() => withStore(partner, async ({ journal }) => storedChain((await journal.state(LINKS)).records)));
	await partner.start();
	await althing(founder, "backup", join(fleet.base, "backup"));
	await founder.kill();
	await rm(founder.directory, { recursive: true });
	await althing(founder, "restore", join(fleet.base, "backup"), "--passphrase-file", founder.passphraseFile);
	await founder.start();
	const { peer } = await founder.call("node.status", {});
	const [request] = (await partner.untilFederation("a request", ({ pending }) => pending.length > 0)).pending;
	await founder.stop();
	await althing(partner, "federation", "approve", request!.requestId);
	await partner.untilFederation("the seat", ({ members }) => members.some((one) => one.peer === peer));

	// What is on disk once storeLinks has awaited its first link.
	await withStore(founder, async (store) => {
		expect(storedSeat((await store.journal.state()).records)).toBeDefined();
		await storeLinks(store, CharterChain.verify(chain!.links.slice(0, 1)), undefined);
	});
	await founder.start();
	await expect
		.poll(async () => (await founder.call("node.status", {})).federation?.charterVersion, { timeout: 60_000 })
		.toBe(3);
});

it("starts only once an interrupted abandonment has been repeated", async () => {
	await fleet.addDigits();
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const spec = { name: "first", technique: "query", data: { set: "digits-8x8" }, query };
	const { id } = await partner.call("job.submit", { spec });
	await Promise.all([founder, partner].map((node) => node.untilCompleted(id)));
	await partner.stop();

	vi.mocked(rewriteStore).mockRejectedValueOnce(new Error("interrupted"));
	const options = { dataDirectory: partner.directory, passphrase: await passphraseOf(partner) };
	await expect(abandonFederation({ ...options, confirm: async () => {} })).rejects.toThrow("interrupted");

	await expect(partner.start()).rejects.toThrow("run `althing federation abandon` again");
	await abandonFederation({ ...options, confirm: async () => {} });
	const logged = await withStore(partner, ({ audit }) => audit.latest(9, { types: ["charter.abandoned"] }));
	expect(logged).toHaveLength(1);

	await partner.start();
	expect((await partner.call("job.list", {})).jobs).toMatchObject([{ id, state: "completed" }]);
});
