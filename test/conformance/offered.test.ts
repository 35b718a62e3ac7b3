/** A query kind, program, model, protocol or technique that is added without a cell fails here. */
import { expect, it } from "vitest";
import { techniqueNames } from "../../src/catalog/techniques.ts";
import { encryptedJobSchema } from "../../src/techniques/homomorphic/regression/specification.ts";
import { SUMMED_PROGRAMS } from "../../src/techniques/homomorphic/sums/specification.ts";
import { ALL_PROGRAMS } from "../../src/techniques/mpc/allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "../../src/techniques/mpc/garbled/allPrograms.ts";
import { secureMpc } from "../../src/techniques/mpc/technique.ts";
import { queryReleaseSchema } from "../../src/techniques/queries/release.ts";
import { federatedQuerySchema } from "../../src/techniques/queries/spec.ts";
import { verticalJobSchema } from "../../src/techniques/vertical/verticalSpec.ts";
import { ALL_CELLS } from "./allCells.ts";
import { nameOf, type Protocol } from "./cell.ts";

interface KindUnion {
	readonly options: readonly { readonly shape: { readonly kind: { readonly value: string } } }[];
}

const kindsOf = ({ options }: KindUnion) => options.map(({ shape }) => shape.kind.value);
const namesOf = (programs: readonly { readonly name: string }[]) => programs.map(({ name }) => name);

// `columns` measures a schema on the product's own grids and hash, which columnGrids.test.ts checks cell by cell.
const QUERY_KINDS = kindsOf(federatedQuerySchema).filter((kind) => kind !== "columns");

const OFFERED: Readonly<Record<Protocol, readonly string[]>> = {
	"local query": QUERY_KINDS,
	"local query with delta": QUERY_KINDS,
	"query release": kindsOf(queryReleaseSchema.shape.queries.element),
	"query job": QUERY_KINDS,
	"secret sharing": namesOf(ALL_PROGRAMS),
	"secret sharing, two parties": namesOf(ALL_PROGRAMS),
	// The median is of two organizations' records, and a third party would bring none.
	"garbled circuits": namesOf(ALL_GARBLED_PROGRAMS).filter((name) => name !== "median"),
	"garbled circuits, two parties": namesOf(ALL_GARBLED_PROGRAMS),
	"encrypted sums": namesOf(SUMMED_PROGRAMS),
	"encrypted regression": kindsOf(encryptedJobSchema.shape.model),
	// A network has no unique fit that a reference could give.
	"vertical learning": kindsOf(verticalJobSchema.shape.model).filter((kind) => kind !== "split_network"),
	// The other kinds of analysis are compared with their references in test/src/techniques/study.
	study: ["glm"],
};

it.each(Object.entries(OFFERED))("has a cell for everything that %s offers", (protocol, statistics) => {
	const covered = ALL_CELLS.filter((cell) => cell.protocol === protocol).map(({ statistic }) => statistic);
	expect(statistics.filter((statistic) => !covered.includes(statistic))).toEqual([]);
});

it("knows every technique and every MPC protocol", () => {
	const withStatistics = ["query", "secure_mpc", "homomorphic_encryption", "vertical_learning", "study"];
	const others = ["federated_learning", "differential_privacy", "local_training", "psi"];
	expect(techniqueNames.toSorted()).toEqual([...withStatistics, ...others].toSorted());
	expect(secureMpc.protocols?.names).toEqual(["secret_sharing", "garbled_circuits"]);
});

it("gives each cell its own name", () => {
	const names = ALL_CELLS.map(nameOf);
	expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});
