import { expect, it } from "vitest";
import { bundlesConfig } from "#node/config/bundles.ts";
import { bundleOf } from "#node/trainers/bundle.ts";
import { entryOf } from "#node/trainers/entry.ts";
import { argumentsSchema, type ScriptArguments } from "#src/techniques/training/job/scriptArguments.ts";

const CONFIG = bundlesConfig.parse({ records: { net: "/data/wards.csv" } });
const DECLARED = `
arguments:
  lr: { min: 1.0e-5, max: 1 }
  epochs: { min: 1, max: 10, integer: true }
  optimizer: { choices: [sgd, adam] }
  augment: { flag: true }
`;

function entry(values: ScriptArguments | undefined, files: Record<string, string> = { "train.py": "" }) {
	const all = Object.entries({ "althing.yaml": DECLARED, ...files });
	const bundle = bundleOf(all.map(([path, text]) => ({ path, text })));
	return entryOf(CONFIG, { name: "net", code: bundle.code, arguments: values }, bundle);
}

it("passes declared arguments to a script", () => {
	expect(entry({ optimizer: "adam", lr: 1e-5, epochs: 10, augment: true }).slice(1)).toEqual([
		"--augment",
		"--epochs=10",
		"--lr=0.00001",
		"--optimizer=adam",
	]);
	expect(entry({ augment: false })).toEqual(["/althing/code/train.py"]);
});

it("passes them to a Flower app and to a FLARE script", () => {
	const flower = entry({ optimizer: "sgd" }, { "pyproject.toml": "[tool.flwr.app]" });
	expect(flower.at(-1)).toBe('--run-config=optimizer="sgd"');

	const manifest = `${DECLARED}flare: { script: train.py, model: "model:Net" }`;
	expect(entry({ lr: 1 }, { "althing.yaml": manifest, "train.py": "" }).join(" ")).toBe(
		"-m althing_node.flare net /althing/code/train.py --model=model:Net --folder=/althing/code -- --lr=1",
	);
	const withoutModel = { "althing.yaml": "flare: { script: train.py }", "train.py": "" };
	expect(entry(undefined, withoutModel).slice(-3)).toEqual([
		"/althing/code/train.py",
		"--folder=/althing/code",
		"--",
	]);
	expect(() => entry({}, { "althing.yaml": manifest })).toThrow(
		"names train.py, which is not among its files",
	);
});

it.each([
	[{ lr: 0.000009 }, "a number from 0.00001 to 1"],
	[{ lr: "1" }, "a number from"],
	[{ epochs: 1.5 }, "an integer from 1 to 10"],
	[{ epochs: 11 }, "an integer from 1 to 10"],
	[{ optimizer: "lion" }, "one of sgd, adam"],
	[{ augment: 1 }, "true or false"],
	[{ constructor: 1 }, "does not declare the argument constructor"],
])("refuses %j", (values, message) => {
	expect(() => entry(values as ScriptArguments)).toThrow(message);
});

it("names the line of a mistake in the declarations, which only a job with arguments reads", () => {
	const files = { "althing.yaml": "arguments:\n  lr: { min: 2, max: 1 }", "train.py": "" };
	expect(() => entry({ lr: 1 }, files)).toThrow(/althing.yaml.2/);
	expect(entry(undefined, files)).toHaveLength(1);
});

it("takes no text that could pass for another argument", () => {
	expect(argumentsSchema.safeParse({ arch: "timm/resnet18.a1_in1k" }).success).toBe(true);
	for (const text of ["a b", 'a"', "a\n", ""])
		expect(argumentsSchema.safeParse({ arch: text }).success).toBe(false);
	expect(argumentsSchema.safeParse({ "-h": true }).success).toBe(false);
});
