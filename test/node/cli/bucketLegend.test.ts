import { expect, it } from "vitest";
import type { ModelDetail } from "#node/api/jobs/models.ts";
import { bucketLegend } from "#node/cli/models/bucketLegend.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { stubSession } from "./stubSession.ts";

const [utah, iowa] = [bucketOfText("Utah"), bucketOfText("Iowa")];

async function listNames(card: string, svg: string): Promise<string[]> {
	const bucketLabels = ["Utah", "Iowa", "Maine"].map((text) => ({
		column: "state",
		bucket: bucketName(bucketOfText(text)),
		text,
	}));
	const { session } = stubSession({
		"job.show": () => ({ spec: { data: { set: "votes" } } }),
		"data.show": () => ({ bucketLabels }),
		"job.figures": () => ({ figures: [{ svg }] }),
	});
	const records = {
		features: { columns: [{ name: "state", kind: "category", values: ["Ohio"], codes: true }] },
	};
	return bucketLegend(await session.client(), { job: "job-0001", records, card } as unknown as ModelDetail);
}

it("names only the categories that the card or a figure shows", async () => {
	const lines = await listNames(`+0.3: (unnamed category ${utah})`, `<text>(unnamed ${iowa})</text>`);
	expect(lines.slice(1)).toEqual([
		`state: (unnamed category ${utah}) is Utah, (unnamed category ${iowa}) is Iowa`,
	]);
});

it("prints nothing if no output has an unnamed category", async () => {
	expect(await listNames("+0.3: Ohio", "<text>Ohio</text>")).toEqual([]);
});
