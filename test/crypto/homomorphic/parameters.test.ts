import { initialize } from "node-seal";
import { expect, it } from "vitest";
import { degreeFor, type Parameters, requireSecure } from "#crypto/homomorphic/parameters.ts";
import { openContext } from "#crypto/homomorphic/seal.ts";

const insecure = expect.objectContaining({ code: "encryption.insecure_parameters" });

it("allows the moduli that the library holds for secure, and no others", async () => {
	const seal = await initialize();
	for (const securityBits of [128, 192, 256] as const) {
		const of = (degree: number, bits: number): Parameters => ({
			securityBits,
			degree,
			primeBits: [bits],
			plainModulus: 2n,
		});
		for (const degree of [1024, 2048, 4096, 8192, 16384, 32768]) {
			const most = seal.CoeffModulus.MaxBitCount(degree, seal.SecLevelType[`tc${securityBits}`]);
			expect(() => requireSecure(of(degree, most))).not.toThrow();
			expect(() => requireSecure(of(degree, most + 1))).toThrow(insecure);
			expect(degreeFor(securityBits, [most])).toBe(degree);
		}
		expect(() => degreeFor(securityBits, [900])).toThrow(insecure);
		expect(() => requireSecure(of(8000, 20))).toThrow(insecure);
		expect(() => openContext(of(4096, 110))).toThrow(insecure);
	}
});
