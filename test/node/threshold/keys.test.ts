/** The federation's key follows its charter, also when that changes while a node starts. */
import { afterEach, expect, it, vi } from "vitest";
import { Keyring } from "#node/threshold/keyring.ts";
import { Keys } from "#node/threshold/keys.ts";

afterEach(() => vi.restoreAllMocks());

it.each([
	["while its share is read", async (change: () => void) => change()],
	["before the federation is open for the rest of the node", async () => undefined],
])("hears of a charter that changes %s", async (_when, whileOpening) => {
	const charterChanged = vi.fn();
	const federation = { chain: { head: { version: 1, rules: {} } } as never, hasApproved: () => false };
	const change = () => {
		federation.chain = { head: { version: 2, rules: {} } } as never;
		keys.charterChanged();
	};
	vi.spyOn(Keyring, "open").mockImplementation(async () => {
		await whileOpening(change);
		return { charterChanged } as never;
	});
	const keys = new Keys({} as never, () => undefined);
	await keys.open({} as never, federation);
	if (charterChanged.mock.calls.length === 0) change();
	expect(charterChanged.mock.calls).toEqual([[{ head: { version: 2, rules: {} } }]]);
});

it("approves no repair for a member that took another's name", async () => {
	const members = ["honest", "impostor"].map((peer) => ({
		peer,
		organization: "Lakeside",
		joinedVersion: 1,
	}));
	const federation = { chain: { head: { members } } } as never;
	const approveRepair = vi.fn();
	const view = () => ({ waitingRepairs: [{ peer: "impostor", sinceMs: 0 }] });
	vi.spyOn(Keyring, "open").mockResolvedValue({ approveRepair, view } as never);
	const keys = new Keys({} as never, () => federation);
	await keys.open({} as never, federation);
	const approve = (member: string) => keys.approve({ member }, {} as never);
	await expect(approve("Lakeside")).rejects.toMatchObject({ code: "federation.ambiguous_member" });
	await expect(approve("honest")).rejects.toMatchObject({ code: "keys.no_repair" });
	expect(approveRepair).not.toHaveBeenCalled();
});
