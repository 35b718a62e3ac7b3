import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { CodeFailure } from "#node/api/jobs/codeFailure.ts";
import { bundlesConfig } from "#node/config/bundles.ts";
import { findMistake } from "#node/trainers/trialWithoutRecords.ts";

const CONFIG = bundlesConfig.parse({ records: { net: "/data/wards.csv" } });

function mistakeIn(output: string) {
	const failure = new CodeFailure(new AlthingError("trainer.away", "it ended"), { output, exitCode: 2 });
	return findMistake(CONFIG, "net", () => Promise.reject(failure));
}

it("names an argument that the script lacks, but not the missing records", async () => {
	expect(await mistakeIn("usage: train.py\ntrain.py: error: unrecognized arguments: --epochs=2\n")).toContain(
		"--epochs=2",
	);
	expect(await mistakeIn("train.py: error: argument --data: can't open 'wards.csv'\n")).toBeUndefined();
});
