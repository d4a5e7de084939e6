// Each cell takes the motion of one of its candidates: its own, a neighbour's, that of another flow. A small network
// scores the evidence for each (scripts/make_weights/stages/fusion.py has it in PyTorch), and their softmax weighs the
// motions.

#pragma once

#include "evidence.h"

namespace mdflow {
namespace {

constexpr int AROUND = 2;             // cells: so far off the same candidate's misfit counts too
constexpr int KEPT = 2 * AROUND + 1;  // rows

struct Election {
    const float *const *flows;  // (2, rows, columns) for each field up to CAMERA and for those that a candidate names
    const float *back;          // the matches of image 2
    const Candidate *candidates;
    int count;
    float calm;  // a cell whose neighbours all propose motions so near its own has no vote
};

// All that is known before any candidate is looked at.
struct Scene {
    const Pair pair;
    const Election election;
    const float calm = election.calm;
    Claims claims;
    Vector<Field> fields;
    std::array<Plane, 4> surface, slopes;

    Scene(const Pair &pair, const Election &election) : pair(pair), election(election), claims(pair)
    {
        const auto named = [&](int field) {
            return std::any_of(election.candidates, election.candidates + election.count,
                               [field](const Candidate &one) { return one.field == field; });
        };
        int count = CAMERA + 1;
        for (int k = 0; k < election.count; k++) count = std::max(count, election.candidates[k].field + 1);
        fields.resize(count);
        parallel(count, [&](int i) {
            if (i <= CAMERA || named(i)) fields[i].take(pair, election.flows[i]);
            if (i == FLOW) claims.begin(pair, election.back);
            if (i == MATCHES) surface = surface_of(pair.one);
        });
        parallel(count + 1, [&](int task) {
            const int i = task - 1;
            if (task == 0)
                slopes = slopes_of(pair, fields[FLOW]);
            else if (i == FLOW || named(i))
                fields[i].judge(pair, claims);
            if (i == FLOW) claims.enter(pair, fields[FLOW].u, fields[FLOW].v, fields[FLOW].misfit);
        });
    }
};

struct Proposal {
    Lanes u, v;
    Misfit misfit;
};

// What a candidate proposes for the last rows.
class Ballot {
    const Scene &scene;
    const Pair &pair;
    const Candidate candidate;
    const Field &field;
    const int registers;
    Buffer<Proposal> proposals;
    Plane misfits;
    const float *near[3];  // their rows around the one that votes

    int slot(int y) const { return std::clamp(y, 0, pair.rows - 1) % KEPT; }

  public:
    Ballot(const Scene &scene, Candidate candidate)
        : scene(scene),
          pair(scene.pair),
          candidate(candidate),
          field(scene.fields[candidate.field]),
          registers((pair.columns + LANES - 1) / LANES),
          proposals(KEPT * registers),
          misfits(KEPT, pair.columns)
    {
    }
    Proposal &at(int y, int x) const { return proposals[y % KEPT * registers + x / LANES]; }

    // The motions of a row; `spread` grows to their distance from the cells' own.
    void propose(int y, float *spread) const
    {
        const float down = std::clamp(y + candidate.down, 0, pair.rows - 1) - y;
        const Field &flow = scene.fields[FLOW];
        for (int x = 0; x < pair.columns; x += LANES) {
            const Index source = field.u.place(y + candidate.down, x + candidate.right);
            Lanes u = field.u[source], v = field.v[source];
            if (candidate.field == FLOW) {  // as the neighbour's surface would move here
                const Lanes right = within(counted_from(x + candidate.right), 0, pair.columns - 1) - counted_from(x);
                u -= right * scene.slopes[0][source] + down * scene.slopes[2][source];
                v -= right * scene.slopes[1][source] + down * scene.slopes[3][source];
                const Lanes off = apart(u - flow.u(y, x), v - flow.v(y, x)), most = load(spread + x);
                store(spread + x, larger(off, most));
            }
            at(y, x).u = u, at(y, x).v = v;
        }
    }

    // Their misfits. Where there is no vote, that of the cell's own motion stands for them.
    void compare(int y, const float *spread) const
    {
        float *whole = misfits.row(slot(y));
        for (int x = 0; x < pair.columns; x += LANES) {
            const Wholes open = load(spread + x) >= scene.calm;
            Lanes misfit = scene.fields[FLOW].misfit(y, x);
            if (any(open)) {
                Proposal &proposal = at(y, x);
                const Misfit found = pair.misfit(y, x, proposal.u, proposal.v);
                proposal.misfit.colour = found.colour, proposal.misfit.pattern = found.pattern;
                misfit = open ? found.whole() : misfit;
            }
            store(whole + x, misfit);
        }
        misfits.extend(slot(y));
    }

    void turn_to(int y)
    {
        for (int i = 0; i < 3; i++) near[i] = misfits.row(slot(y + (i - 1) * AROUND));
    }

    void evidence(int y, int x, Lanes *__restrict features) const
    {
        const auto &[u, v, misfit] = at(y, x);
        const Index own = field.u.place(y, x), source = field.u.place(y + candidate.down, x + candidate.right);
        const Index halfway = field.u.place(y + candidate.down / 2, x + candidate.right / 2);
        const auto unlike = [&](int plane, Index other) {
            return absolute(scene.surface[plane][own] - scene.surface[plane][other]);
        };
        Lanes around = {};
        for (const float *row : near) around += load(row + x - AROUND) + load(row + x) + load(row + x + AROUND);
        // Does the motion fit?
        for (const Wholes sums : {misfit.colour, misfit.pattern})
            *features++ = Misfit::around(sums), *features++ = Misfit::inside(sums);
        *features++ = around;
        // Could it be seen to fit?
        const Claims::Found end = scene.claims.at(pair.ends(y, x, u, v), u, v);
        *features++ = end.from_back, *features++ = end.from_claim, *features++ = end.misfit;
        *features++ = pair.leaves(y, x, u, v);
        // Is its source of the same surface?
        *features++ = octaves(unlike(0, source) + 4), *features++ = octaves(unlike(1, source) + unlike(2, source) + 4);
        *features++ = octaves(unlike(0, halfway) + unlike(1, halfway) + unlike(2, halfway) + 4);
        // Is it right at its source?
        *features++ = octaves(scene.surface[3][source] + 16);
        *features++ = field.misfit[source], *features++ = field.misfit_around[source];
        *features++ = field.roughness[source], *features++ = field.disputed[source];
        // Do others agree?
        for (const int other : {FLOW, MATCHES, CAMERA})
            *features++ = length(u - scene.fields[other].u[own], v - scene.fields[other].v[own]);
        *features++ = length(u - field.u[halfway], v - field.v[halfway]);
        *features++ = length(u, v);
    }
};

// Its weights lie in the order of the members, each as (inputs, outputs).
struct Scorer {
    const int hidden;
    const float *of_candidate, *of_own = of_candidate + FEATURES * hidden, *second = of_own + FEATURES * hidden;
    const float *second_bias = second + hidden * SECOND, *last = second_bias + SECOND, *biases = last + SECOND;

    // What the evidence for a cell's own motion adds to the first layer of every candidate.
    void context(const Lanes *features, Lanes *shared) const
    {
        for (int first = 0; first < hidden; first += 8) {
            Lanes sums[1][8] = {};
            accumulate(sums, features, 0, of_own + first, FEATURES, hidden);
            for (int j = 0; j < 8; j++) shared[first + j] = sums[0][j];
        }
    }
    // Of several candidates from one on, whose features follow each other.
    template <int several> void score(int candidate, const Lanes *features, const Lanes *shared, Lanes *scores) const
    {
        Lanes units[several * MOST], sums[several][4];
        const auto each = [](auto visit) {
#pragma GCC unroll 12
            for (int i = 0; i < 4 * several; i++) visit(i / 4, i % 4);
        };
        for (int first = 0; first < hidden; first += 4) {
            each([&](int k, int j) { sums[k][j] = shared[first + j] + biases[(candidate + k) * hidden + first + j]; });
            accumulate(sums, features, FEATURES, of_candidate + first, FEATURES, hidden);
            each([&](int k, int j) { units[k * MOST + first + j] = positive(sums[k][j]); });
        }
        for (int k = 0; k < several; k++) scores[k] = Lanes{};
        for (int first = 0; first < SECOND; first += 4) {
            each([&](int k, int j) { sums[k][j] = second_bias[first + j] - Lanes{}; });
            accumulate(sums, units, MOST, second + first, hidden, SECOND);
            each([&](int k, int j) { scores[k] += positive(sums[k][j]) * last[first + j]; });
        }
    }
};

using Ballots = Vector<Ballot>;

// Calls visit(ballots, y, x, open) for every register with cells that have a vote. Each thread has rows of its own.
template <class Visit> void each_register(const Scene &scene, Visit visit)
{
    const int rows = scene.pair.rows, columns = scene.pair.columns, count = scene.election.count;
    from_both_ends(rows, 100 * count * columns, [&](int y, int step, auto more) {
        Ballots ballots;
        ballots.reserve(count);
        for (int k = 0; k < count; k++) ballots.emplace_back(scene, scene.election.candidates[k]);
        const Plane spreads(KEPT, columns);
        for (int next = y - step * AROUND; more(); y += step) {
            for (; next != y + step * (AROUND + 1); next += step) {
                if (next < 0 || next >= rows) continue;
                float *spread = spreads.row(next % KEPT);
                std::fill_n(spread, columns + LANES, 0.0f);
                for (const Ballot &ballot : ballots) ballot.propose(next, spread);
                for (const Ballot &ballot : ballots) ballot.compare(next, spread);
            }
            for (Ballot &ballot : ballots) ballot.turn_to(y);
            for (int x = 0; x < columns; x += LANES) {
                const Wholes open = spreads(y % KEPT, x) >= scene.calm;
                if (any(open)) visit(ballots, y, x, open);
            }
        }
    });
}

// result: (2, rows, columns).
inline void vote_flow(const Pair &pair, const Election &election, const float *weights, int hidden, float *result)
{
    const Scene scene(pair, election);
    const Scorer scorer{hidden, weights};
    std::copy_n(election.flows[FLOW], Index(2) * pair.rows * pair.columns, result);
    each_register(scene, [&, count = election.count](const Ballots &ballots, int y, int x, Wholes open) {
        Lanes features[3 * FEATURES], shared[MOST], scores[MOST], highest = Lanes{} - 1e30f, total = {}, u = {}, v = {};
        for (int k = 0, several; k < count; k += several) {
            several = count - k == 4 ? 2 : std::min(count - k, 3);
            for (int i = 0; i < several; i++) ballots[k + i].evidence(y, x, features + i * FEATURES);
            if (k == 0) scorer.context(features, shared);
            const auto score = several == 3 ? &Scorer::score<3> : several == 2 ? &Scorer::score<2> : &Scorer::score<1>;
            (scorer.*score)(k, features, shared, scores + k);
        }
        for (int k = 0; k < count; k++) highest = larger(scores[k], highest);
        for (int k = 0; k < count; k++) {
            const Lanes share = falling(highest - scores[k]);
            total += share, u += share * ballots[k].at(y, x).u, v += share * ballots[k].at(y, x).v;
        }
        u = open ? u / total : scene.fields[FLOW].u(y, x), v = open ? v / total : scene.fields[FLOW].v(y, x);
        const size_t bytes = std::min(LANES, pair.columns - x) * sizeof(float);
        std::memcpy(result + Index(y) * pair.columns + x, &u, bytes);
        std::memcpy(result + Index(pair.rows + y) * pair.columns + x, &v, bytes);
    });
}

}  // namespace
}  // namespace mdflow
