/** A node is interrupted while it takes a seat, and while it abandons its federation. */

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { storedSeat } from "../../node/federation/seat.ts";
import { LINKS, storedChain, storeLinks } from "../../node/federation/storedChain.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { openStore, STORE_FOLDER, type Store } from "../../node/store/index.ts";
import { CharterChain } from "../../protocols/federation/index.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { after, runOn } from "../machines.ts";
import { runCli, startCli } from "../node/cli/cli.ts";

let fleet: Fleet;
let [founder, partner] = [] as unknown as [FleetNode, FleetNode];

beforeEach(async () => {
	fleet = await Fleet.start(2);
	[founder, partner] = [fleet.node(0), fleet.node(1)];
	await fleet.found({ minimumCohort: 2, sumsOfTwo: true });
});

afterEach(() => fleet?.end());

async function althing(node: FleetNode, ...args: string[]): Promise<void> {
	const { code, stderr } = await runCli(["--data-dir", node.directory, ...args]);
	expect(code, stderr).toBe(0);
}

async function withStore<T>(node: FleetNode, use: (store: Store) => Promise<T>): Promise<T> {
	const { directory } = node;
	return runOn(directory, async () => {
		const { storeKey } = await openKeystore({ directory, passphrase: fleet.passphrase });
		const store = await openStore({ directory: join(directory, STORE_FOLDER), key: storeKey });
		return use(store).finally(() => store.close());
	});
}

it("knows where to ask for its seat from a backup made as soon as the partner had joined", async () => {
	await althing(founder, "backup", join(fleet.base, "backup"));
	await founder.kill();
	await rm(founder.directory, { recursive: true });
	await althing(founder, "restore", join(fleet.base, "backup"), "--passphrase-file", founder.passphraseFile);

	const [address] = (await partner.call("node.status", {})).addresses;
	const seat = await withStore(founder, async ({ journal }) => storedSeat((await journal.state()).records));
	expect(seat?.members).toEqual([
		{
			peer: partner.peer,
			addresses: expect.arrayContaining([expect.stringContaining(address!.split("/p2p/")[0]!)]),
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
	await eventually(async () =>
		expect((await founder.call("node.status", {})).federation?.charterVersion).toBe(3),
	);
});

it("starts only once an interrupted abandonment has been repeated", async () => {
	await fleet.addDigits();
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const spec = { name: "first", technique: "query", data: { set: "digits-8x8" }, query };
	const { id } = await partner.call("job.submit", { spec });
	await Promise.all([founder, partner].map((node) => node.untilCompleted(id)));
	await partner.stop();

	const abandon = ["federation", "abandon", "--yes", "--passphrase-file", partner.passphraseFile];
	const command = startCli(["--data-dir", partner.directory, ...abandon]);
	// The rewriting of the store is the last step.
	const isRewriting = () => existsSync(join(partner.directory, STORE_FOLDER, "migrating"));
	const watch = (): unknown => (isRewriting() ? command.signal("SIGKILL") : after(0.5, watch));
	watch();
	expect((await command.ended).code).toBeNull();

	await expect(partner.start()).rejects.toThrow("run `althing federation abandon` again");
	await althing(partner, ...abandon);
	const logged = await withStore(partner, ({ audit }) => audit.latest(9, { types: ["charter.abandoned"] }));
	expect(logged).toHaveLength(1);

	await partner.start();
	expect((await partner.call("job.list", {})).jobs).toMatchObject([{ id, state: "completed" }]);
});
