/** A repeated training without a file takes no `--accept`, so its errors name the command that does. */
import { expect, it, vi } from "vitest";
import { type Confirmation, requireOnlyRecords } from "#node/data/report.ts";
import { deliverNewFiles } from "#node/training/again/delivery.ts";

vi.mock(import("#node/data/deliveries/joined.ts"), async (original) => ({
	...(await original()),
	joined: (dataset) => dataset,
}));

it("gives one remedy for a total in a folder's new file", async () => {
	const dataset = { name: "visits", deliveries: [{ location: { kind: "folder" } }] };
	const nonRecords = [{ kind: "totals", where: "line 9" }] as never;
	const datasets = {
		require: () => dataset,
		requireUnchanged: async () => {},
		extend: async ({ remedy }: Confirmation) => requireOnlyRecords({ nonRecords }, remedy),
	};
	const remedy = "run `althing data extend visits --accept`, and then train again";

	const error = await deliverNewFiles({ datasets } as never, "visits", {}, [], {} as never).catch(
		(one) => one,
	);
	expect(error).toMatchObject({ code: "data.not_records", facts: { remedy } });
	expect(error.message).toMatch(
		/line 9.* If they are real records, run `althing data extend visits --accept`, and then train again\.$/,
	);
});
