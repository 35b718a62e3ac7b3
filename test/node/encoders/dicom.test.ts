import * as fc from "fast-check";
import { expect, it } from "vitest";
import { IMAGE_FAULTS } from "#node/encoders/imageFaults.ts";
import { decodeImage, dicomFactsOf } from "#node/encoders/images.ts";
import { bytesOf, DICOM, dicomOf, gapBetween, PIXELS } from "./fixtures.ts";

const fileOf = (name: string) => bytesOf(DICOM.read[name]!.file);
const faultIn = (file: Buffer) =>
	decodeImage(file, PIXELS).then(
		() => "none",
		({ fault }) => fault,
	);

it.each(Object.entries(DICOM.read))("shows an image as pydicom does: %s", async (_, { file, square }) => {
	expect(gapBetween(await decodeImage(bytesOf(file), PIXELS), bytesOf(square))).toBeLessThanOrEqual(1);
});

it.each(Object.entries(DICOM.refused))("refuses a file %s", async (_, { file, fault }) => {
	expect(await faultIn(bytesOf(file))).toBe(fault);
});

it("refuses a cut file, a decimal comma and an oversized image", async () => {
	expect(await faultIn(dicomOf("P-01").subarray(0, -2))).toBe("damaged");

	const withComma = fileOf("rescaled, with two windows");
	withComma.write("1,5", withComma.indexOf("0.5"));
	expect(await faultIn(withComma)).toBe("damaged");

	const huge = dicomOf("P-01");
	for (const tag of ["28001000", "28001100"]) huge.writeUInt16LE(10_001, huge.indexOf(tag, 0, "hex") + 8);
	expect(await faultIn(huge)).toBe("oversized");
});

it("reads a file whose preamble imitates TIFF as DICOM", async () => {
	const file = dicomOf("P-01");
	file.write("II*\0");
	expect(await decodeImage(file, PIXELS)).toEqual(await decodeImage(dicomOf("P-01"), PIXELS));
});

it("finds the patient, unless the id is blank", async () => {
	expect(await dicomFactsOf(dicomOf("ab7 "))).toEqual({ patient: "ab7", isImage: true });
	expect(await dicomFactsOf(fileOf("deflated"))).toEqual({ patient: "P-01", isImage: true });
	expect(await dicomFactsOf(dicomOf("    "))).toEqual({ patient: undefined, isImage: true });
});

it("answers a corrupt file with a square or a fault", { tags: "slow" }, async () => {
	const names = fc.constantFrom(...Object.keys(DICOM.read));
	await fc.assert(
		fc.property(names, fc.nat(300), fc.nat(255), async (name, fromEnd, byte) => {
			const file = fileOf(name);
			file[file.length - 1 - fromEnd] = byte;
			expect(["none", ...Object.keys(IMAGE_FAULTS)]).toContain(await faultIn(file));
		}),
		{ seed: 1, numRuns: 100 },
	);
	expect(process.exitCode).toBeUndefined();
});
