import { expect, it } from "vitest";
import {
	comparedKeys,
	comparedKeysSchema,
	keysARecord,
	keysSchema,
	normalizedKey,
} from "#src/data/keys/keyForms.ts";

const form = (keys: object) => {
	const parsed = keysSchema.parse(keys);
	return (key: string) => normalizedKey(key, parsed);
};

it("takes ways of writing a name for one, unless the job says otherwise", () => {
	const loose = form({});
	for (const same of [
		"José  García-Lorca",
		"JOSE GARCIA LORCA",
		"jose\u0301 garci\u0301a lorca ",
		"Jose Garcialorca",
	])
		expect(loose(same)).toBe("josegarcialorca");
	expect(loose("Strauß")).toBe(loose("STRAUSS"));
	expect(loose("Ødegård")).toBe(loose("Odegard"));
	const strict = form({ fields: [{ kind: "text", ignore: [] }] });
	expect(strict(" José  García ")).toBe("José García");
	expect(strict("jose")).not.toBe(strict("Jose"));
});

it("takes names of one sound for one, beside another field", () => {
	const bySound = (sound: string) =>
		form({ separator: ";", fields: [{ kind: "name", sound }, { kind: "date" }] });
	const [metaphone, cologne] = [bySound("double_metaphone"), bySound("cologne")];
	// As their authors' examples have it.
	expect(cologne("Müller-Lüdenscheidt;1980-04-03")).toBe("65752682\u001f1980-04-03");
	expect(metaphone("Smith;1980-04-03")).toBe("SM0\u001f1980-04-03");
	for (const sound of [metaphone, cologne]) {
		for (const [one, other] of [
			["Meier", "Mayer"],
			["Müller", "Mueller"],
			["García", "GARCÍA "],
			["Schmidt", "Schmitt"],
		])
			expect(sound(`${one};1980-04-03`)).toBe(sound(`${other};3.4.1980`));
		expect(sound("Meier;1980-04-03")).not.toBe(sound("Bauer;1980-04-03"));
		expect(sound("李;1980-04-03")).not.toBe(sound("王;1980-04-03"));
		expect(sound("-;1980-04-03")).toBeUndefined();
	}
	expect(keysSchema.safeParse({ fields: [{ kind: "name" }] }).success).toBe(false);
});

it("reads composite keys field by field", () => {
	const composite = form({
		separator: ";",
		fields: [{ kind: "text" }, { kind: "date" }, { kind: "digits" }],
	});
	const key = composite("Müller; 3.4.1980; +49 (30) 12-34");
	expect(key).toBe("muller\u001f1980-04-03\u001f49301234");
	expect(composite("MULLER;1980-04-03;49301234")).toBe(key);
	expect(form({ fields: [{ kind: "date", order: "month_first" }] })("04/03/1980 12:30")).toBe("1980-04-03");
	// What lacks a field matches nobody, least of all another such key.
	for (const bad of ["Müller;31.4.1980;1", "Müller;3.4.80;1", "Müller;3.4.1980;", "Müller;3.4.1980", ""])
		expect(composite(bad)).toBeUndefined();
	// The cells of several key columns may contain the separator.
	expect(composite("Mül;ler\u001f3.4.1980\u001f1")).toBe("mul;ler\u001f1980-04-03\u001f1");
});

it("finds names with a typing error by one of several keys, and nobody else's", () => {
	const forms = comparedKeysSchema.parse({ separator: ";", fields: [{ kind: "similar" }, { kind: "date" }] });
	const keys = (name: string, date = "1980-04-03") => new Set(comparedKeys(`${name};${date}`, forms));
	const agree = (one: string, other: string, date?: string) => !keys(one).isDisjointFrom(keys(other, date));
	expect(keys("Katarzyna Kowalska").size).toBe(keysARecord(forms));
	for (const other of [
		"KATARZYNA KOWALSKA",
		"Katarzina Kowalska",
		"Katarzyna Kowalsk",
		"Katarzyna Kowallska",
	])
		expect(agree("Katarzyna Kowalska", other)).toBe(true);
	for (const other of ["Zoë Müller", "Johannes Petrov"])
		expect(agree("Katarzyna Kowalska", other)).toBe(false);
	// Short names have hardly any letters to differ in.
	for (const [one, other] of ["Ng Ho", "Kim Wu", "Lee Cho"].map(
		(two) => two.split(" ") as [string, string],
	)) {
		expect(agree(one, other)).toBe(false);
		expect(agree(one, one)).toBe(true);
	}
	expect(agree("Katarzyna Kowalska", "Katarzyna Kowalska", "1980-04-04")).toBe(false);
	expect(comparedKeys("-;1980-04-03", forms)).toBeUndefined();
	expect(comparedKeysSchema.safeParse({ fields: [{ kind: "similar" }] }).success).toBe(false);
	expect(
		keysSchema.safeParse({ separator: ";", fields: [{ kind: "similar" }, { kind: "date" }] }).success,
	).toBe(false);
});
