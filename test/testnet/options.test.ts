import { expect, it } from "vitest";
import { parseOptions } from "../../testnet/options.ts";

it("takes --dataset for --data, and --output for --out", () => {
	const file = import.meta.filename;
	const options = parseOptions(["--dataset", file, "--label", "died", "--output=study.pdf"]);
	expect(options.own).toMatchObject({ files: [file], out: "study.pdf" });
});

it("leaves the flags of a trainer's command as they are", () => {
	const command = ["python", "train.py", "--dataset", "a", "--output", "b"];
	expect(parseOptions(["--trainer", ".", "--", ...command]).trainer?.command).toEqual(command);
});
