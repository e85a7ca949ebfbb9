// node drand.cjs round|shuffle JSON: prints what a third-party package makes of the input.

const tasks = {
  // The verified round of a time.
  async round({ relay, chainHash, publicKey, time }) {
    const { HttpCachingChain, HttpChainClient, fetchBeaconByTime } = require("drand-client");
    const options = {
      disableBeaconVerification: false,
      noCache: false,
      chainVerificationParams: { chainHash, publicKey },
    };
    const chain = new HttpCachingChain(`${relay}/${chainHash}`, options);
    const round = fetchBeaconByTime(new HttpChainClient(chain, options), time);
    return round.catch((error) => ({ error: error.message }));
  },

  // The places of some indexes, for each case.
  async shuffle(cases) {
    const { ComputeShuffledIndex, SHUFFLE_ROUNDS_MAINNET } = require("@chainsafe/swap-or-not-shuffle");
    return cases.map(({ seed, entries, indexes }) => {
      const shuffle = new ComputeShuffledIndex(Buffer.from(seed, "hex"), entries, SHUFFLE_ROUNDS_MAINNET);
      return indexes.map((index) => shuffle.get(index));
    });
  },
};

const [task, input] = process.argv.slice(2);
tasks[task](JSON.parse(input)).then((result) => console.log(JSON.stringify(result)));
